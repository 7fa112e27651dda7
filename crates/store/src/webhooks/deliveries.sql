-- The deliveries of endpoint $1 at the positions $2, the newest first.
select to_jsonb(d) || jsonb_build_object('event_type', l.type, 'logged_at', l.logged_at)
from webhook_deliveries d, lateral (select type, logged_at from event_log where position = d.position offset 0) l
where d.endpoint_id = $1 and d.position = any($2)
order by d.position desc
