-- Returns whether a copy of a watermark rules out that another database is in use: this very database has written it, or it is old.
--
-- `system`: the server's system identifier, or 0 if it is hidden
-- `timeline`: the server's timeline

select {written_at} < clock_timestamp() - interval '10 minutes' or exists (
    select 1
    from watermarks
    where number = {number}
        and written_at = {written_at}
        and (0 in (system, {system}) or (system, timeline) = ({system}, {timeline}))
        and (origin is null or origin = current_database() || ' ' || 'watermarks'::regclass::oid)
)
