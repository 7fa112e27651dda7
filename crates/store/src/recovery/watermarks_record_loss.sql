-- Records a confirmed data loss if the database lacks a watermark of which a copy exists. The loss starts at the last
-- watermark that survived.
--
-- $1: id for a new loss
-- $2: numbers of the copies
-- $3: their timelines
-- $4: their times

with lost as (
    select *
    from unnest($2::bigint[], $3::bigint[], $4::timestamptz[]) as seen (number, timeline, written_at)
    -- A copy that is older than all rows proves nothing.
    where seen.number >= coalesce((select min(number) from watermarks), 0)
        and seen.written_at is distinct from (select w.written_at from watermarks w where w.number = seen.number)
    order by written_at
    limit 1
)

insert into data_losses as l (id, after_number, lost_from, lost_until, is_confirmed)
select $1, coalesce(kept.number, 0), kept.written_at, greatest(clock_timestamp(), lost.written_at), true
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
