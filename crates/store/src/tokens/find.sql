-- Returns the valid tokens among these hashes: each hash with JSON for `Token`.
--
-- $1: SHA-256 hashes

select
    token_hash,
    json_build_object(
        'name', name,
        'tenant', tenant,
        'role', role,
        'shared_controls', shared_controls,
        'expires_at', expires_at,
        'seconds_left', extract(epoch from expires_at - clock_timestamp())
    )::text
from api_tokens
where token_hash = any($1)
    and revoked_at is null
    and (expires_at is null or expires_at > clock_timestamp())
