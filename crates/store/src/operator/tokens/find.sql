-- Returns the unrevoked tokens among these hashes, also expired ones: each hash with JSON for `Token`.
--
-- `hashes`: SHA-256 hashes

select
    token_hash,
    {token}
from api_tokens
where token_hash = any({hashes})
    and revoked_at is null
