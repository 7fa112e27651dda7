-- A view cannot lose columns, so the two that were added stay, empty.
create or replace view first_accepts_now as
select tenant, scope_kind, scope_id, user_id, problem_id, sum(accepted_count)::integer as accepted_count,
       min(first_accepted_at) as first_accepted_at, null::uuid as submission_id, null::boolean as earlier_unjudged
from (select tenant, scope_kind, scope_id, user_id, problem_id, accepted_count, first_accepted_at from first_accepts
      union all
      select tenant, scope_kind, scope_id, user_id, problem_id, accepts, case when accepts > 0 then moved_at end
      from counter_moves_scoped where accepts <> 0) c
group by 1, 2, 3, 4, 5;

update first_accepts f set first_accepted_at = b.earned_at from balloons_now b
where (b.tenant, b.scope_kind, b.scope_id, b.user_id, b.problem_id) = (f.tenant, f.scope_kind, f.scope_id, f.user_id, f.problem_id);

drop view balloons_now, first_solves_now, earliest_unjudged, accepted_submissions_scoped;
drop function first_accept_time;
