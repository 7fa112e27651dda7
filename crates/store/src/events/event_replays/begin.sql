-- Makes the events of the next waiting items due again. Returns the number of items.
--
-- `window`: the maximum number of replayed events that wait to be published
-- `busy`: number of waiting live events at which the replay pauses

-- Empty if another replica is working on the replay.
with locked_replay as (
    select id
    from event_replays
    where id = {replay} and state = 'running' and selected_at is not null
    for update skip locked
),

-- Count the waiting events, except those that a quarantine blocks. Replayed ones have a positive fair tag.
load as (
    select count(*) filter (where e.fair_tag > 0) as replayed, count(*) filter (where e.fair_tag <= 0) as live
    from (
        select d.fair_tag
        from outbox_events d
        where d.destination = 'events'
            and d.published_at is null
            and d.superseded_at is null
            and d.quarantined_at is null
            and not exists (
                select 1
                from outbox_events q
                where q.aggregate_id = d.aggregate_id
                    and q.destination = 'events'
                    and q.quarantined_at is not null
                    and q.published_at is null
                    and q.superseded_at is null
            )
        limit {window}::bigint + {busy}
    ) e
),

-- Skip submissions with a quarantined row: their events would occupy the window.
candidate as (
    select
        i.submission_id, i.from_sequence,
        (
            select count(*)
            from outbox_events o
            where o.aggregate_id = i.submission_id
                and o.destination = 'events'
                and o.aggregate_sequence >= i.from_sequence
        ) as events
    from locked_replay
    cross join load
    cross join lateral (
        select w.submission_id, w.from_sequence
        from event_replay_items w
        where w.replay_id = locked_replay.id
            and w.state = 'waiting'
            and not w.is_own
            and not exists (
                select 1
                from outbox_events q
                where q.aggregate_id = w.submission_id
                    and q.destination = 'events'
                    and q.quarantined_at is not null
                    and q.published_at is null
                    and q.superseded_at is null
            )
        order by w.submission_id
        limit greatest({window} - load.replayed, 0)
    ) i
    where load.live < {busy}
),

-- Take the items that fit. An item that is larger than the window starts alone.
next as (
    select c.submission_id, c.from_sequence
    from (
        select *, sum(events) over (order by submission_id) as running_total
        from candidate
    ) c
    cross join load
    where c.running_total <= {window} - load.replayed
        or c.running_total = c.events and load.replayed = 0
),

locked as (
    select o.event_id
    from next
    join outbox_events o on o.aggregate_id = next.submission_id
    where o.destination = 'events'
        and o.aggregate_sequence >= next.from_sequence
        and o.published_at is not null
    order by o.event_id
    for update of o
),

-- The events keep their ids, get a higher replay number and fence, and queue behind live events.
due as (
    update outbox_events o
    set
        published_at = null,
        stream_id = null,
        claim_fence = claim_fence + 1,
        replay = replay + 1,
        fair_tag = greatest(fair_tag, 1),
        last_error = 'sent again by hand'
    from locked
    where o.event_id = locked.event_id and o.published_at is not null
    returning o.event_id
),

begun as (
    update event_replay_items i
    set state = 'begun'
    from next
    where i.replay_id = {replay} and i.submission_id = next.submission_id
    returning i.submission_id
),

counted as (
    update event_replays r
    set
        event_count = event_count + (select count(*) from due),
        updated_at = clock_timestamp()
    from locked_replay
    where r.id = locked_replay.id and exists (select 1 from begun)
)

select count(*)
from begun
