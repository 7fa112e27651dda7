-- A UUID of version 7, so that ids sort by time.
--
-- In a large table, random IDs would scatter writes across the index and cause many more full-page writes.

create or replace function new_id() returns uuid language sql as $$
    select encode(
        set_bit(set_bit(
            overlay(uuid_send(gen_random_uuid())
                    placing substring(int8send(floor(extract(epoch from clock_timestamp()) * 1000)::bigint) from 3) from 1 for 6),
            52, 1), 53, 1), 'hex')::uuid
$$;
