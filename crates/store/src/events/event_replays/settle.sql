-- Marks started items as done once all their events are published in order.
--
-- An event that was leased just when earlier ones became due may have entered the stream before them. Its item then
-- waits again from that event on, so that the last copies of all events are in order.

-- Empty if another replica is working on the replay.
with locked_replay as (
    select id
    from event_replays
    where id = {replay}
    for update skip locked
),

sent as (
    select
        i.submission_id,
        o.aggregate_sequence as sequence,
        o.event_id is not null and o.published_at is null as is_unpublished,
        string_to_array(o.stream_id, '-')::bigint[] as entry_id
    from locked_replay
    cross join lateral (
        select b.submission_id, b.from_sequence
        from event_replay_items b
        where b.replay_id = locked_replay.id and b.state = 'begun'
        order by b.submission_id
        limit {limit}
    ) i
    left join outbox_events o
        on o.aggregate_id = i.submission_id
            and o.destination = 'events'
            and o.aggregate_sequence >= i.from_sequence
            and o.superseded_at is null
            and o.quarantined_at is null
),

compared as (
    select
        *,
        max(entry_id) over (
            partition by submission_id order by sequence rows between unbounded preceding and 1 preceding
        ) as highest_earlier_id
    from sent
),

-- Materialized, or a nested loop could compute it again for each item.
ended as materialized (
    select submission_id, min(sequence) filter (where entry_id <= highest_earlier_id) as first_out_of_order
    from compared
    group by submission_id
    having not bool_or(is_unpublished)
)

update event_replay_items i
set
    state = case when e.first_out_of_order is null then 'done' else 'waiting' end,
    from_sequence = coalesce(e.first_out_of_order, i.from_sequence)
from ended e
where i.replay_id = {replay}
    and i.submission_id = e.submission_id
    and i.state = 'begun'
