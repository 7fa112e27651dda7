create or replace view balloons_now as
select tenant, scope_kind, scope_id, user_id, problem_id, min(accepted_at) as earned_at, bool_or(counts) as is_solved
from accepted_submissions_scoped where not starts_with(tenant, '~shadow:') group by 1, 2, 3, 4, 5;

alter table accepted_submissions drop column is_imported;
alter table sweeps drop column keep_days, drop column swept_at;
drop table imported_submissions, expired_periods;
