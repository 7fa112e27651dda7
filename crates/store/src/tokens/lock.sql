-- Locks the unrevoked tokens of one name and returns them as JSON for `Token`, the older first.
--
-- $1: name
-- $2: tenant, or null for any

select {token}
from api_tokens
where name = $1
    and ($2::text is null or tenant = $2)
    and revoked_at is null
order by place
for update
