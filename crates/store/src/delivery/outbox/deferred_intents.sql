-- Subquery: the ids of waiting intents with one of these tags. The first lane comes first.

select intent.event_id
from (select name from lanes order by position) lane
cross join lateral (
    select e.event_id
    from unnest({tags}::bigint[]) as tag
    cross join lateral (
        select event_id
        from outbox_events
        where destination = 'judge:' || lane.name
            -- With `fair_tag =`, the planner could take the order from the primary key, and read all rows.
            and fair_tag between tag and tag
            and published_at is null
            and superseded_at is null
            and quarantined_at is null
        order by fair_tag, event_id
        limit {limit}
    ) e
    offset 0
) intent
limit {limit}
