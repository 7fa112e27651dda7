-- Reads waiting rows of several queues. Returns the index of the read, the row's id, and whether it is due.
--
-- For each read: $1 the queue's destination, $2 its fair tag, $3 the first id of a range or null, $4 the range's limit
-- For each single row: $5 its id, $6 the index of its read

select
    e.read, e.event_id,
    (
        {is_due}
    ) is true
from (
    select single.read, o.*
    from unnest($5::uuid[], $6::bigint[]) as single (id, read)
    cross join lateral (select * from outbox_events where event_id = single.id offset 0) o
    where coalesce(o.published_at, o.superseded_at, o.quarantined_at) is null
    union all
    select queue.number - 1, o.*
    from unnest($1::text[], $2::bigint[], $3::uuid[], $4::bigint[]) with ordinality
        as queue (destination, fair_tag, first_id, size, number)
    cross join lateral (
        select *
        from outbox_events
        where destination = queue.destination
            -- With `fair_tag =`, the planner could take the order from the primary key, and read all later rows.
            and (fair_tag, event_id) >= (queue.fair_tag, queue.first_id)
            and fair_tag <= queue.fair_tag
            and published_at is null
            and superseded_at is null
            and quarantined_at is null
        order by fair_tag, event_id
        limit queue.size
    ) o
    where queue.first_id is not null
) e
order by e.read, e.event_id
