-- Returns the fields of `EndpointActivity` for each webhook endpoint that is not disabled, and the id of the
-- transaction that last locked its row. `event_log/read.sql` of the events explains the form of the range.

select
    tenant, name,
    least(next_step_at, (
        select logged_at
        from (
            select l.type, l.logged_at
            from event_log l
            where (l.tenant, l.position) > (e.tenant, e.position) and l.tenant <= e.tenant
            order by l.tenant, l.position
            limit 1000
        ) uncopied
        where type = any(e.event_types) or ('*' = any(e.event_types) and type <> 'SubmissionJudging')
        limit 1
    )) as step_due_at,
    (
        select due_at
        from (
            select due_at
            from webhook_deliveries
            where endpoint_id = e.id and due_at is not null
            order by position
            limit 100
        ) head
        where due_at <= {now}
        limit 1
    ) as delivery_due_at,
    greatest(
        created_at,
        (last_attempt ->> 'at')::timestamptz + (last_attempt ->> 'duration_ms')::bigint * interval '1 ms',
        (health ->> 'paused_until')::timestamptz,
        (health ->> 'probe_at')::timestamptz,
        (pace ->> 'next_start_at')::timestamptz
    ) as last_progress_at,
    case when leases <> '[]' then next_step_at end as in_flight_until,
    xmax::text as locker
from webhook_endpoints e
where deleted_at is null and disabled_reason is null
order by tenant, name
