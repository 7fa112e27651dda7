-- Public. For each user, problem and scope, the number of accepted submissions and the first of them, by the time of
-- submission. `earlier_unjudged` is true while an earlier submission to the problem waits for its verdict.

create or replace view first_accepts_now with (security_barrier) as
select c.tenant, c.scope_kind, c.scope_id, c.user_id, c.problem_id, c.accepted_count,
       coalesce(a.submitted_at, c.first_accepted_at) as first_accepted_at,
       case when a.counts then a.submission_id end as submission_id,
       coalesce(u.submitted_at < a.submitted_at, false) as earlier_unjudged
from (select tenant, scope_kind, scope_id, user_id, problem_id, sum(accepted_count)::integer as accepted_count,
             min(first_accepted_at) as first_accepted_at
      from (select tenant, scope_kind, scope_id, user_id, problem_id, accepted_count, first_accepted_at
            from first_accepts
            union all
            select tenant, scope_kind, scope_id, user_id, problem_id, accepts, case when accepts > 0 then moved_at end
            from counter_moves_scoped where accepts <> 0) parts
      where coalesce(tenant = any((select readable_tenants())::text[]), true)
      group by 1, 2, 3, 4, 5) c
left join lateral (
    select submitted_at, submission_id, counts from accepted_submissions_scoped s
    where (s.tenant, s.scope_kind, s.scope_id, s.user_id, s.problem_id)
        = (c.tenant, c.scope_kind, c.scope_id, c.user_id, c.problem_id)
    order by counts desc, submitted_at, submission_id limit 1) a on true
left join earliest_unjudged u using (tenant, scope_kind, scope_id, problem_id);
