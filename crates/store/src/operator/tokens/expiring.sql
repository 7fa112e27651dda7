-- Lists the clients' tokens that are in use and expire soon, or have expired and are still sent, as JSON for
-- `ExpiringToken`. The two tokens of a rotation have one expiry date, and count as one.
--
-- `tenant`: tenant, or null for all

select json_build_object(
    'name', name,
    'tenant', tenant,
    'expires_at', expires_at,
    'last_used_at', max(last_used_at),
    'is_refused', max(last_used_at) >= expires_at
)::text
from api_tokens
where revoked_at is null
    and role = 'client'
    and not starts_with(name, {drill})
    and ({tenant}::text is null or tenant = {tenant})
    and expires_at < clock_timestamp() + interval '14 days'
    and last_used_at >= case
        when expires_at > clock_timestamp() then clock_timestamp() - interval '7 days'
        else greatest(expires_at, clock_timestamp() - interval '1 day')
    end
group by name, tenant, expires_at
order by expires_at, name
