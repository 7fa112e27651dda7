-- Returns each lane with the numbers of waiting submissions and of jobs in flight, in the field order of `LaneReport`.

with lane as (
    select l.*, 'judge:' || l.name as destination, coalesce(m.settled_until, '-infinity') as settled_until
    from lanes l
    left join stream_marks m on m.destination = 'judge:' || l.name
),

intent as (
    select open.* from lane cross join lateral ({open_intents}) open
),

waiting as materialized (
    select
        destination, count(*) as number, min(due_at) as since,
        count(*) filter (where due_at <= clock_timestamp()) as due
    from ({waiting}) waiting
    group by 1
),

in_flight as (
    select
        s.lane, count(*) as number,
        count(*) filter (
            where (select report #> '{{waiting,stuck}}' from controller_reports) ? a.judge_id::text
                and ((select report #> '{{waiting,delayed}}' from controller_reports) ? a.judge_id::text) is not true
        ) as stuck
    from judge_attempts a
    cross join lateral (select lane from submissions where id = a.submission_id offset 0) s
    where a.finished_at is null and a.deadline_at > clock_timestamp()
    group by 1
)

select
    lane.name, lane.weight, lane.in_flight_cap, lane.reserve, lane.paused, lane.updated_at,
    least(coalesce(waiting.number, 0), 100000) as waiting,
    coalesce(in_flight.number, 0) as in_flight,
    coalesce(in_flight.stuck, 0) as stuck,
    waiting.since as waiting_since,
    coalesce(waiting.due, 0) as due
from lane
left join waiting using (destination)
left join in_flight on in_flight.lane = lane.name
order by lane.position
