-- Public. For each user, problem and scope, the number of accepted submissions and the first of them, by the time of
-- submission. `earlier_unjudged` is true while an earlier submission to the problem waits for its verdict.
-- `arrived_at` is the earliest arrival of any of them.

create or replace view first_accepts_now with (security_barrier) as
select c.tenant, c.scope_kind, c.scope_id, c.user_id, c.problem_id,
       case when a.overruled > 0 and a.ranked_at is null then 0 else c.accepted_count - a.overruled end as accepted_count,
       coalesce(a.ranked_at, (
           select min(submitted_at) from accepted_submissions_scoped s
           where (s.tenant, s.scope_kind, s.scope_id, s.user_id, s.problem_id)
               = (c.tenant, c.scope_kind, c.scope_id, c.user_id, c.problem_id)
       ), c.first_accepted_at) as first_accepted_at,
       a.submission_id,
       coalesce(u.submitted_at < a.ranked_at, false) as earlier_unjudged,
       a.arrived_at
from (select tenant, scope_kind, scope_id, user_id, problem_id, sum(accepted_count)::integer as accepted_count,
             min(first_accepted_at) as first_accepted_at
      from (select tenant, scope_kind, scope_id, user_id, problem_id, accepted_count, first_accepted_at
            from first_accepts
            union all
            select tenant, scope_kind, scope_id, user_id, problem_id, accepts, case when accepts > 0 then moved_at end
            from counter_moves_scoped where accepts <> 0) parts
      where coalesce(tenant = any((select readable_tenants())::text[]), true)
      group by 1, 2, 3, 4, 5) c
cross join lateral (
    select
        (count(*) filter (where not stands))::integer as overruled,
        min(ranked_at) filter (where stands) as ranked_at,
        min(arrived_at) filter (where stands) as arrived_at,
        (array_agg(id order by ranked_at, id) filter (where stands))[1] as submission_id
    from result_entries_scoped s
    where source = 'accept'
        and (s.tenant, s.scope_kind, s.scope_id, s.user_id, s.problem_id)
            = (c.tenant, c.scope_kind, c.scope_id, c.user_id, c.problem_id)) a
left join earliest_unjudged u using (tenant, scope_kind, scope_id, problem_id);
