-- Returns the attempts that recently dead replicas left in `sending`, with their stream entries.
--
-- `recently_dead_seconds`: maximum age of the last heartbeat in seconds
-- `dead_after_seconds`: minimum age of the last heartbeat in seconds
-- `rescues_max`: rescue budget

with dead as materialized (
    select instance_id
    from instances
    where heartbeat_at between clock_timestamp() - {recently_dead_seconds} * interval '1 second'
        and clock_timestamp() - {dead_after_seconds} * interval '1 second'
)

select a.judge_id, o.event_id, o.destination, a.stream_id
from dead
cross join lateral (
    select *
    from judge_attempts live
    where live.finished_at is null
        and live.instance_id = dead.instance_id
        and live.state = 'sending'
        and live.stream_id is not null
    offset 0
) a
join outbox_events o using (event_id)
join submissions s on s.id = a.submission_id
where s.state = 'judging'
    and s.generation = a.generation
    and s.rescues_used < {rescues_max}
order by a.judge_id
limit {limit}
