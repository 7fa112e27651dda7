-- Returns each lane with the numbers of waiting submissions and of jobs in flight, in the field order of `LaneReport`.
--
-- The inner orders and limits keep the planner on the indexes. It would otherwise expect many rows and scan both
-- tables.

with lane as (
    select l.*, 'judge:' || l.name as destination, coalesce(m.settled_until, '-infinity') as settled_until
    from lanes l
    left join stream_marks m on m.destination = 'judge:' || l.name
),

-- An intent waits in the outbox or in its stream. Those published before the lane's mark have started their attempt or
-- are obsolete.
intent as (
    select lane.name, due.aggregate_id, due.generation
    from lane
    cross join lateral (
        select o.aggregate_id, o.generation
        from outbox_events o
        where o.destination = lane.destination
            and o.published_at is null
            and o.superseded_at is null
            and o.quarantined_at is null
        limit 100000
    ) due
    union
    select lane.name, sent.aggregate_id, sent.generation
    from lane
    cross join lateral (
        select o.aggregate_id, o.generation
        from outbox_events o
        where o.destination = lane.destination
            and o.published_at is not null
            and o.published_at >= lane.settled_until
        order by o.published_at desc
        limit 100000
    ) sent
),

waiting as (
    select intent.name, count(*) as number
    from intent
    cross join lateral (
        select 1
        from submissions s
        where s.id = intent.aggregate_id
            and s.generation = intent.generation
            and s.state = 'pending'
        limit 1
    ) pending
    group by 1
),

in_flight as (
    select s.lane, count(*) as number
    from judge_attempts a
    cross join lateral (select lane from submissions where id = a.submission_id offset 0) s
    where a.finished_at is null and a.deadline_at > clock_timestamp()
    group by 1
)

select
    lane.name, lane.weight, lane.in_flight_cap, lane.reserve, lane.paused, lane.updated_at,
    least(coalesce(waiting.number, 0), 100000),
    coalesce(in_flight.number, 0)
from lane
left join waiting using (name)
left join in_flight on in_flight.lane = lane.name
order by lane.position
