-- The deliveries of an endpoint at these positions, the newest first.
select to_jsonb(d) || jsonb_build_object(
    'event_type', l.type, 'logged_at', l.logged_at, 'due_at', coalesce(d.due_at, d.parked_until))
from webhook_deliveries d, lateral (select type, logged_at from event_log where position = d.position offset 0) l
where d.endpoint_id = {endpoint} and d.position = any({positions})
order by d.position desc
