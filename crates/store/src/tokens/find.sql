-- Returns the valid tokens among these hashes: each hash with JSON for `Token`.
--
-- $1: SHA-256 hashes

select
    token_hash,
    {token}
from api_tokens
where token_hash = any($1)
    and revoked_at is null
    and (expires_at is null or expires_at > clock_timestamp())
