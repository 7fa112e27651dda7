-- Lists the ids of problems in their order, each with the name in its current version and the one that submissions gave.
--
-- $1: tenant
-- $2: only ids after this one
-- $3: maximum number of rows, or null

select problem_id, name, (select name from display_names n where (n.tenant, n.kind, n.id) = ($1, 'problem', problem_id))
from (
    select distinct on (problem_id) problem_id, details ->> 'name' as name
    from problem_versions
    where tenant = $1 and problem_id > $2
    order by problem_id, number desc
    limit $3
) newest
order by problem_id
