-- The status of the submissions $1, then the newest logged event of each tenant in $2.
select id, state, generation, verdict, excluded_at is not null, null::text, null::bigint, null::timestamptz
from submissions where id = any($1)
union all
select null, null, null, null, null, newest.*
from unnest($2::text[]) as wanted (tenant) cross join lateral (
    -- A range, so that the planner cannot follow the primary key through the events of all tenants.
    select e.tenant, e.position, e.logged_at from event_log e
    where e.tenant between wanted.tenant and wanted.tenant
    order by e.tenant desc, e.position desc limit 1) newest
