-- Returns the tenant's submissions that match by their own id or that search_probe.sql found, newest first.
--
-- $1: tenant
-- $2: lowest id with the prefix, or null
-- $3: highest id with the prefix, or null
-- $4: ids that the probe found
-- $5: only submissions with a lower id
-- $6: page size

(
    select id
    from submissions
    -- With `tenant = $1`, the planner may scan the primary key and filter. The array keeps it on the index by tenant.
    where tenant = any(array[$1]) and id between $2 and $3 and id < $5
    order by tenant, id desc
    limit $6 + 1
)
union
select s.id
from unnest($4::uuid[]) as probed (id)
cross join lateral (select id from submissions where id = probed.id and tenant = $1 offset 0) s
where s.id < $5
order by id desc
limit $6 + 1
