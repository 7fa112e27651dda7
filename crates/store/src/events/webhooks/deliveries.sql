-- The deliveries of an endpoint at these positions as JSON for `WebhookDelivery`, the newest first.

select row_to_json(delivery)::text
from (
    select
        d.position, d.event_id, l.type as event_type, d.aggregate_type, d.aggregate_id, l.logged_at, d.state,
        coalesce(d.due_at, d.parked_until) as due_at, d.requests, d.attempts_used, d.history
    from webhook_deliveries d, lateral (select type, logged_at from event_log where position = d.position offset 0) l
    where d.endpoint_id = {endpoint} and d.position = any({positions})
) delivery
order by delivery.position desc
