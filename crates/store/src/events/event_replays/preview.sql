-- Counts the selected events, their submissions, and all events that a replay would send.
--
-- Placeholder `index_condition` repeats the filter whose index the plan should use.
--
-- `from`: earliest publication time, or null
-- `to`: end of the time range (exclusive), or null

with selected as materialized (
    select o.aggregate_id, o.aggregate_sequence
    from outbox_events o
    join submissions s on s.id = o.aggregate_id
    where o.destination = 'events'
        and o.published_at is not null
        and s.tenant = {tenant}
        and {index_condition}
        and ({event_ids}::uuid[] is null or o.event_id = any({event_ids}))
        and ({problem_id}::text is null or s.problem_id = {problem_id})
        and o.published_at >= coalesce({from}::timestamptz, '-infinity')
        and o.published_at < coalesce({to}::timestamptz, 'infinity')
    limit 100000
),

-- To keep the order, a replay sends all events of a submission from the first selected one on.
tail as (
    select aggregate_id, min(aggregate_sequence) as first
    from selected
    group by 1
)

select
    (select count(*) from selected),
    (select count(*) from tail),
    (
        select count(*)
        from tail
        join outbox_events o using (aggregate_id)
        where o.destination = 'events'
            and o.published_at is not null
            and o.aggregate_sequence >= tail.first
    )
