-- Makes lost events due again, with all later events of their submissions. That keeps the order, and consumers
-- recognise the duplicates.
--
-- `stream_ids`: the stream entry ids that were not found

with lost as (
    select o.aggregate_id, min(o.aggregate_sequence) as sequence
    from unnest({event_ids}::uuid[], {stream_ids}::text[]) as seen (event_id, stream_id)
    join outbox_events o on o.event_id = seen.event_id and o.stream_id = seen.stream_id
    where o.published_at is not null and o.destination = 'events'
    group by o.aggregate_id
),

locked as (
    select o.event_id
    from outbox_events o
    join lost using (aggregate_id)
    where o.destination = 'events'
        and o.aggregate_sequence >= lost.sequence
        and o.published_at is not null
    order by o.event_id
    for update of o
)

update outbox_events o
set
    published_at = null,
    stream_id = null,
    available_at = clock_timestamp(),
    claim_fence = claim_fence + 1,
    replay = replay + 1,
    fair_tag = greatest(fair_tag, 1),
    last_error = 'Redis lost its entry'
from locked
where o.event_id = locked.event_id and o.published_at is not null
