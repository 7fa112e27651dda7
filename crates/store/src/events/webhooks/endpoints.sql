-- The endpoints of a tenant with this name; null means any. No secret leaves the database here.
-- `hidden` takes the place of the credentials in the URL.
select jsonb_build_object(
    'tenant', tenant, 'name', name, 'event_types', event_types, 'details', details, 'created_at', created_at,
    'url', case when credentials is null then url else regexp_replace(url, '://', '://' || {hidden} || '@') end,
    'state', case when disabled_reason is not null then 'disabled'
                  when health ->> 'probe_at' is not null or (health ->> 'failures')::integer >= 3 then 'failing'
                  when paused_until is not null then 'paused'
                  else 'active' end,
    'disabled_reason', disabled_reason,
    'failing_since', health -> 'failing_since',
    'paused_until', paused_until,
    'concurrency_max', concurrency_max, 'concurrency', pace -> 'limit',
    'old_secrets_expire_at', array(select expires_at from jsonb_to_recordset(secrets) as s (expires_at timestamptz)
                                   where expires_at > clock_timestamp()),
    'last_attempt', last_attempt, 'test_id', test_id, 'test_result', test_result, 'expired', expired,
    'parked', (select count(*) from (select from webhook_deliveries where endpoint_id = e.id and state = 'parked' limit 10000) d),
    'pending', lag.events, 'lag_seconds', lag.seconds)
from webhook_endpoints e, webhook_lag(e) lag,
     lateral (select case when (health ->> 'paused_until')::timestamptz > clock_timestamp() then health -> 'paused_until' end
              offset 0) pause (paused_until)
where deleted_at is null and ({tenant} is null or tenant = {tenant}) and ({name} is null or name = {name})
order by tenant, name
