-- Public. Each user's best score for each problem and scope. Of equal scores, the earliest submission counts.

create or replace view best_scores_now with (security_barrier) as
select distinct on (tenant, scope_kind, scope_id, problem_id, user_id)
    tenant, scope_kind, scope_id, problem_id, user_id, score, max_score, submission_id, submitted_at
from counted_scores
cross join lateral (
    values ('all' collate "C", ''), ('contest', contest_id), ('course', course_id)
) scope (scope_kind, scope_id)
where scope_id is not null and coalesce(tenant = any((select readable_tenants())::text[]), true)
order by tenant, scope_kind, scope_id, problem_id, user_id, score desc, submitted_at, submission_id;
