-- The next `limit` events of a tenant after the position `after`.
-- With an equality on the tenant, the planner may follow the primary key, through the events of all tenants. This range
-- fits only the tenant's index.
select {columns}
from event_log
where (tenant, position) > ({tenant}, greatest({after}, (select position from event_log_start))) and tenant <= {tenant}
order by tenant, position
limit {limit}
