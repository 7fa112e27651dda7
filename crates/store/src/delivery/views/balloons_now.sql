-- Public. For notifications that must happen once: a row appears with a user's first accept of a problem, and stays. A
-- problem that an import marked as solved earns no balloon, then or later. A balloon from before the import stays.

create or replace view balloons_now with (security_barrier) as
select tenant, scope_kind, scope_id, user_id, problem_id, min(accepted_at) as earned_at, bool_or(counts) as is_solved
from (
    select tenant, 'all'::text collate "C" as scope_kind, ''::text collate "C" as scope_id,
           user_id, problem_id, accepted_at, counts, is_imported
    from accepted_submissions
    union all
    select tenant, 'contest', contest_id, user_id, problem_id, accepted_at, counts, is_imported
    from accepted_submissions where contest_id is not null
    union all
    select tenant, 'course', course_id, user_id, problem_id, accepted_at, counts, is_imported
    from accepted_submissions where course_id is not null
) scoped
where not starts_with(tenant, '~shadow:')
    and coalesce(tenant = any((select readable_tenants())::text[]), true)
group by 1, 2, 3, 4, 5
having min(accepted_at) filter (where not is_imported) = min(accepted_at);
