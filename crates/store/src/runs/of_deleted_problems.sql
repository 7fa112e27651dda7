-- Locks the unfinished runs whose problem is deleted. A run's `problem_id` is the id of its version.
--
-- $1: tenant of the runs
-- $2: tenant of the deleted versions

select id, generation
from submissions
where tenant = $1
    and state in ('pending', 'judging')
    and problem_id in (select id::text from problem_versions where tenant = $2)
order by id
for update
