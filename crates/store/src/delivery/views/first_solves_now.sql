-- Public. The user who solved each problem first in each scope. It goes by the time of submission, and follows rejudges
-- and exclusions. `earlier_unjudged` is true while an earlier submission waits for its verdict.

create or replace view first_solves_now with (security_barrier) as
select a.*, coalesce(u.submitted_at < a.submitted_at, false) as earlier_unjudged
from (select distinct on (1, 2, 3, 4) tenant, scope_kind, scope_id, problem_id, user_id, submission_id, submitted_at
      from accepted_submissions_scoped
      where counts and coalesce(tenant = any((select readable_tenants())::text[]), true)
      order by 1, 2, 3, 4, submitted_at, submission_id) a
left join earliest_unjudged u using (tenant, scope_kind, scope_id, problem_id);
