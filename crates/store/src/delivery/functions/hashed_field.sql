-- One field of enqueue_hash(): absent, or its length and its bytes. It's only stable, like convert_to(), because
-- PostgreSQL wouldn't inline it otherwise.

create or replace function hashed_field(field text) returns bytea language sql stable as $$
    select case when field is null then '\x00'::bytea
                else '\x01'::bytea || int8send(octet_length(convert_to(field, 'UTF8'))) || convert_to(field, 'UTF8') end
$$;
