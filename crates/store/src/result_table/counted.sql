-- Subquery: how many verdicts the counters have for each user of the scope. They include expired submissions. Those of
-- a contest or course leave out compile errors.
--
-- in_scope.sql describes $1 to $5.

select user_id, submits
from (
    select user_id, submits from user_stats_now where tenant = $1 and $2::text is null and $3::text is null
    union all
    select user_id, submits from scope_user_stats_now where (tenant, scope_kind, scope_id) = ($1, 'contest', $2)
    union all
    select user_id, submits from scope_user_stats_now where (tenant, scope_kind, scope_id) = ($1, 'course', $3)
) counters
where submits > 0 and ($4::text is null or user_id = $4) and user_id > $5
