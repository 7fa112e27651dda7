-- Returns whether a copy of a watermark rules out that another database is in use: this very database has written it, or it is old.
--
-- $1: its number
-- $2: its time
-- $3: the server's system identifier, or 0 if it is hidden
-- $4: the server's timeline

select $2 < clock_timestamp() - interval '10 minutes' or exists (
    select 1
    from watermarks
    where number = $1
        and written_at = $2
        and (0 in (system, $3) or (system, timeline) = ($3, $4))
        and (origin is null or origin = current_database() || ' ' || 'watermarks'::regclass::oid)
)
