-- Returns a user's `ScopeCounts` for the whole tenant, and for each contest and course. The counters of a contest or
-- course leave out compile errors.
--
-- `is_counted`: condition on the submissions that the column `submissions` counts

select kind, id, sum(stored)::bigint as submissions, greatest(sum(counted), 0)::bigint as expired
from (
    select
        scope.kind, scope.id, ({is_counted})::int as stored,
        -(verdict is not null and excluded_at is null and (kind = 'all' or not starts_with(verdict, 'compile_')))::int
            as counted
    from submissions
    cross join lateral (values ('all', ''), ('contest', contest_id), ('course', course_id)) scope (kind, id)
    where tenant = {tenant} and user_id = {user_id} and scope.id is not null
    union all
    select 'all', '', 0, submits from user_stats_now where tenant = {tenant} and user_id = {user_id}
    union all
    select scope_kind, scope_id, 0, submits from scope_user_stats_now where tenant = {tenant} and user_id = {user_id}
) parts
group by kind, id
order by kind, id
