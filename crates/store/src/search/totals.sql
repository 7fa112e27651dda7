-- Returns the number of a tenant's submissions by state and verdict.
--
-- $1: tenant
-- $2: contest id, or null for all
-- $3: first day, or null
-- $4: end of the last day, or null

select state, nullif(verdict, ''), sum(total)::bigint
from (
    select day, contest_id, state, verdict, total from submission_counts where tenant = $1
    union all
    select day, contest_id, state, verdict, delta from submission_changes where tenant = $1
) counts
where ($2::text is null or contest_id = $2) and day >= coalesce($3, '-infinity') and day < coalesce($4, 'infinity')
group by 1, 2
having sum(total) <> 0
