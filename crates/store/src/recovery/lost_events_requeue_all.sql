-- Makes recently published events due again after their stream was lost. They queue behind events that were never
-- published.
--
-- `missing_at`: when the stream was last seen missing; later events are in the new stream

update outbox_events o
set
    published_at = null,
    stream_id = null,
    available_at = clock_timestamp(),
    claim_fence = claim_fence + 1,
    replay = replay + 1,
    fair_tag = greatest(fair_tag, 1),
    last_error = 'Redis lost its stream'
where o.event_id = any(array(
    select sent.event_id
    from outbox_events sent
    where sent.destination = 'events'
        and sent.published_at is not null
        -- A subquery, because an index can only be searched for a value that is evaluated once.
        and sent.published_at >= (select clock_timestamp() - {window_ms} * interval '1 ms')
        and sent.published_at not between {missing_at} and clock_timestamp()
    order by sent.published_at
    limit {limit}
    for update skip locked
))
    and o.published_at is not null
