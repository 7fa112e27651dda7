-- Returns the id at which a bounded index scan stopped, or no row if the scan reached the end.
--
-- Placeholder `index_condition` repeats the filter whose index the plan should use. `SCAN_NEWEST` explains the array.
--
-- $1: tenant
-- $2: value for `index_condition`
-- $3: lower bound of the ids (exclusive)
-- $4: upper bound of the ids (exclusive)
-- $5: maximum number of rows to scan

select id
from submissions
where tenant = any(array[$1]) and {index_condition} and id > $3 and id < $4
order by tenant, id desc
offset $5 - 1
limit 1
