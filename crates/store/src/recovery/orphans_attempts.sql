-- Returns the attempts that recently dead replicas left in `sending`, with their stream entries.
--
-- $1: maximum age of the last heartbeat in seconds
-- $2: minimum age of the last heartbeat in seconds
-- $3: rescue budget
-- $4: maximum number of attempts

with dead as materialized (
    select instance_id
    from instances
    where heartbeat_at between clock_timestamp() - $1 * interval '1 second' and clock_timestamp() - $2 * interval
        '1 second'
)

select a.judge_id, o.event_id, o.destination, a.stream_id
from dead
cross join lateral (
    select *
    from judge_attempts live
    where live.finished_at is null
        and live.instance_id = dead.instance_id
        and live.state = 'sending'
        and live.purpose = 'live'
        and live.stream_id is not null
    offset 0
) a
join outbox_events o using (event_id)
join submissions s on s.id = a.submission_id
where s.state = 'judging'
    and s.generation = a.generation
    and s.rescues_used < $3
order by a.judge_id
limit $4
