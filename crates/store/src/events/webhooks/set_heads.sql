-- Makes the first pending delivery due or not due, in the aggregates of the deliveries at `positions` of an endpoint.
update webhook_deliveries set due_at = case when {is_due} then clock_timestamp() end
where ctid = any(array(
    select head.ctid
    from unnest({positions}::bigint[]) as item (position),
    lateral (
        select * from webhook_deliveries where endpoint_id = {endpoint} and position = item.position offset 0
    ) changed,
    lateral (
        -- 'pending' sorts last. Written like this, only the index by aggregate fits, so no plan walks through the whole backlog.
        select ctid, due_at from webhook_deliveries
        where aggregate_id = changed.aggregate_id and endpoint_id = {endpoint}
            and aggregate_type = changed.aggregate_type
          and state >= (select 'pending')
        order by state, position limit 1
    ) head
    where (head.due_at is null) = {is_due}
))
