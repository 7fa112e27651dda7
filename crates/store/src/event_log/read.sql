-- The next $3 events of tenant $1 after position $2.
-- With `tenant = $1` the planner may follow the primary key, through the events of all tenants. This range fits only the tenant's index.
select position, id, tenant, aggregatetype, aggregateid, type, payload, sequence, schema_version, occurred_at, logged_at
from event_log
where (tenant, position) > ($1, $2) and tenant <= $1
order by tenant, position
limit $3
