-- Subquery: the published own events of a selection. Only one of the three branches runs, each with its own index.
--
-- $1: tenant
-- $2: the selection as JSON
-- $3, $4: its time range; each may be null

select aggregate_key, sequence
from (
    (
        select *
        from own_events
        where event_id = any(array(select jsonb_array_elements_text($2 -> 'ids')::uuid))
        offset 0
    )
    union all
    (
        select *
        from own_events
        where not $2 ? 'ids'
            and aggregate_key = (
                select aggregate_key
                from own_aggregates
                where tenant = $1 and aggregate_type = $2 ->> 'aggregate_type' and aggregate_id = $2 ->> 'aggregate_id'
            )
        offset 0
    )
    union all
    select *
    from own_events
    where not $2 ?| array['ids', 'aggregate_id']
) candidate
where state = 'published'
    and tenant = $1
    and aggregate_type = coalesce($2 ->> 'aggregate_type', aggregate_type)
    and aggregate_id = coalesce($2 ->> 'aggregate_id', aggregate_id)
    and changed_at >= coalesce($3, '-infinity')
    and changed_at < coalesce($4, 'infinity')
