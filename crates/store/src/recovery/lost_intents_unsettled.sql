-- Returns published intents from the destination's mark on, oldest first, and for each whether its submission still
-- depends on it. An entry that was dead-lettered is not lost.
--
-- Times in the future stem from a failover to a clock that is behind. Such intents are included. Such a mark is
-- ignored, because it would hide new intents until the clock has caught up.
--
-- `age_ms`: minimum age in ms
-- `from`: time to start from, or null for the mark

select
    o.event_id, o.stream_id, o.published_at,
    s.state = 'pending'
        and s.generation = o.generation
        and not exists (
            select 1
            from outbox_events later
            where later.aggregate_id = o.aggregate_id
                and later.aggregate_sequence > o.aggregate_sequence
                and later.destination <> 'events'
                and later.superseded_at is null
        )
        and not exists (
            select 1
            from dead_letters d
            where substring(d.stream from 'judge:[a-z0-9_-]+$') = o.destination
                and d.stream_id = o.stream_id
                and d.resolved_at is null
        )
        and not exists (
            select 1
            from judge_attempts a
            where a.submission_id = s.id
                and a.finished_at is null
        ),
    s.last_sequence
from outbox_events o
join submissions s on s.id = o.aggregate_id
where o.destination = {destination}
    and o.published_at is not null
    and o.destination <> 'events'
    and o.published_at >= coalesce(
        {from},
        (
            select case
                when settled_until > clock_timestamp() + interval '1 minute'
                    then clock_timestamp() - interval '1 hour'
                else settled_until
            end
            from stream_marks
            where destination = {destination}
        ),
        '-infinity'
    )
    and (
        o.published_at < clock_timestamp() - {age_ms} * interval '1 ms'
        or o.published_at > clock_timestamp() + interval '1 minute'
    )
order by o.published_at
limit {limit}
