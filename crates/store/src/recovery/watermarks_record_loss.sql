-- Records a confirmed data loss if the database lacks a watermark of which a copy exists. The loss starts at the last
-- watermark that survived.
--
-- `system`: the server's system identifier
-- `timeline`: the server's timeline

with lost as (
    select *
    from unnest({numbers}::bigint[], {timelines}::bigint[], {written_at}::timestamptz[])
        as seen (number, timeline, written_at)
    -- A copy that is older than all rows proves nothing.
    where seen.number >= coalesce((select min(number) from watermarks), 0)
        and seen.written_at is distinct from (select w.written_at from watermarks w where w.number = seen.number)
    order by written_at
    limit 1
),

-- A watermark from a time at which this database was already running was written by another one, which may write one every second.
-- They all belong to one loss.
continued as (
    select latest.after_number
    from lost, (select * from data_losses order by found_at desc limit 1) latest
    where latest.is_confirmed
        and latest.lost_until > clock_timestamp() - interval '1 minute'
        and exists (
            select 1
            from watermarks w
            where w.written_at between pg_postmaster_start_time() and lost.written_at
                and (w.system, w.timeline, w.origin)
                    = ({system}, {timeline}, current_database() || ' ' || 'watermarks'::regclass::oid)
        )
)

insert into data_losses as l (id, after_number, lost_from, lost_until, is_confirmed)
select
    {loss_id}, coalesce((table continued), kept.number, 0), kept.written_at,
    greatest(clock_timestamp(), lost.written_at), true
from lost
left join lateral (
    select w.number, w.written_at
    from watermarks w
    where w.number < lost.number
        and w.written_at < lost.written_at
        and w.timeline <= lost.timeline
    order by w.number desc
    limit 1
) kept
    on true
on conflict (after_number) do update
set
    is_confirmed = true,
    lost_until = greatest(l.lost_until, excluded.lost_until)
