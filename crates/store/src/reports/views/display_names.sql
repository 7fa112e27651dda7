-- Public. The current display name of each user, problem and contest. In `names`, a new name is a new row, and version
-- 0 has no name.

create or replace view display_names with (security_barrier) as
select tenant, kind, id, name
from names n
where coalesce(tenant = any((select readable_tenants())::text[]), true) and version > 0 and not exists (
    select from names newer
    where (newer.tenant, newer.kind, newer.id) = (n.tenant, n.kind, n.id) and newer.version > n.version
);
