-- Returns the distinct tags of deferred intents, less `first_tag`. It reads one row for each tag in each lane.

with recursive queue (destination, fair_tag) as (
    select 'judge:' || name, {first_tag}::bigint - 1 from lanes
    union all
    select previous.destination, next.fair_tag
    from queue previous
    cross join lateral (
        select o.fair_tag
        from outbox_events o
        where o.destination = previous.destination
            and o.fair_tag > previous.fair_tag
            and o.published_at is null
            and o.superseded_at is null
            and o.quarantined_at is null
        order by o.fair_tag, o.event_id
        limit 1
    ) next
)

select distinct fair_tag - {first_tag} as number from queue where fair_tag >= {first_tag}
