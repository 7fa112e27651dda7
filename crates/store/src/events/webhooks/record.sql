-- Writes the results `rows` of requests to an endpoint, and keeps the last ten of each delivery.
-- A failure is ignored if an administrator has changed the delivery's state since the request began.
update webhook_deliveries d
set state = r.state, requests = r.requests, attempts_used = r.attempts_used, successes_seen = r.successes_seen,
    -- A repeated earlier event may have become the head in the meantime.
    due_at = case when r.state = 'pending' and d.due_at is not null then r.due_at end,
    parked_until = case when r.state = 'parked' then r.due_at end,
    history = (jsonb_build_array(r.attempt) || d.history) - 10
from jsonb_to_recordset({rows}) as r (
    position bigint, old_state text, state text, due_at timestamptz, requests integer, attempts_used integer,
    successes_seen bigint, attempt jsonb
)
where d.endpoint_id = {endpoint} and d.position = r.position and (d.state = r.old_state or r.state = 'delivered')
  and d.position = any(array(select (item ->> 'position')::bigint from jsonb_array_elements({rows}) item))
