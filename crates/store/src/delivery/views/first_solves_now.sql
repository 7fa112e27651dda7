-- Public. The user who solved each problem first in each scope. It goes by the time of submission, and follows rejudges,
-- exclusions and gradings. `earlier_unjudged` is true while an earlier submission waits for its verdict.

create or replace view first_solves_now with (security_barrier) as
select
    tenant, scope_kind, scope_id, problem_id, user_id, a.id as submission_id, a.ranked_at as submitted_at,
    coalesce(u.submitted_at < a.ranked_at, false) as earlier_unjudged, a.arrived_at
from (select distinct on (1, 2, 3, 4) tenant, scope_kind, scope_id, problem_id, user_id, id, ranked_at, arrived_at
      from result_entries_scoped
      where source = 'accept' and stands and coalesce(tenant = any((select readable_tenants())::text[]), true)
      order by 1, 2, 3, 4, ranked_at, id) a
left join earliest_unjudged u using (tenant, scope_kind, scope_id, problem_id);
