-- Subquery: the published own events of a selection. Only one of the three branches runs, each with its own index.
--
-- `selection`: the selection as JSON
-- `from`, `to`: its time range; each may be null

select aggregate_key, sequence
from (
    (
        select *
        from own_events
        where event_id = any(array(select jsonb_array_elements_text({selection}::jsonb -> 'ids')::uuid))
        offset 0
    )
    union all
    (
        select *
        from own_events
        where not {selection} ? 'ids'
            and aggregate_key = (
                select aggregate_key
                from own_aggregates
                where tenant = {tenant} and aggregate_type = {selection}::jsonb ->> 'aggregate_type'
                    and aggregate_id = {selection}::jsonb ->> 'aggregate_id'
            )
        offset 0
    )
    union all
    select *
    from own_events
    where not {selection} ?| array['ids', 'aggregate_id']
) candidate
where state = 'published'
    and tenant = {tenant}
    and aggregate_type = coalesce({selection}::jsonb ->> 'aggregate_type', aggregate_type)
    and aggregate_id = coalesce({selection}::jsonb ->> 'aggregate_id', aggregate_id)
    and changed_at >= coalesce({from}::timestamptz, '-infinity')
    and changed_at < coalesce({to}::timestamptz, 'infinity')
