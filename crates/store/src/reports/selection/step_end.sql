-- Returns the last id that one step of a batch's selection scans, or no row if fewer than `limit` submissions are left.
--
-- Placeholder `index_condition` repeats the filter whose index the plan should use. `Scan::Newest` explains the array.
-- The order is that of a backward scan of these indexes.
--
-- `after`: lower bound of the ids (exclusive)
-- `before`: upper bound of the ids (exclusive)

select id
from submissions
where tenant = any(array[{tenant}]) and {index_condition} and id > {after} and id < {before}
order by tenant desc, id
offset {limit} - 1
limit 1
