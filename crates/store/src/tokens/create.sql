-- Inserts a token and returns it as JSON for `Token`.
--
-- $1: SHA-256 hash
-- $2: name
-- $3: tenant
-- $4: role
-- $5: whether it has shared controls, or null for the default
-- $6: expiry time, or null

insert into api_tokens (token_hash, name, tenant, role, shared_controls, expires_at)
values ($1, $2, $3, $4, $5, $6)
returning {token}
