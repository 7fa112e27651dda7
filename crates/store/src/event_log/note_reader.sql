-- Reader $2 of tenant $1 has processed the log through position $3. Returns false if it is new and the tenant has $4 readers.
-- An unchanged position is written once a minute. Only the lag depends on it, so the commit does not wait for the disk.
with known as (
    select position = $3 and seen_at > clock_timestamp() - interval '1 minute' as is_current
    from feed_readers where tenant = $1 and name = $2
), stored as (
    insert into feed_readers (tenant, name, position)
    select $1, $2, $3
    where coalesce((select not is_current from known), (select count(*) < $4 from feed_readers where tenant = $1))
      and set_config('synchronous_commit', 'off', true) is not null
    on conflict (tenant, name) do update set position = excluded.position, seen_at = excluded.seen_at
    returning 1
)
select exists (select from known) or exists (select from stored)
