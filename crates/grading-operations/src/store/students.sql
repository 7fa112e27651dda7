-- Counts the students in a scope who have a verdict that isn't outdated, and those of them who are accepted.

select
    count(distinct s.user_id) as judged,
    count(distinct s.user_id) filter (where s.verdict = 'accepted') as accepted
from (
    select id, user_id, verdict, verdict_generation
    from submissions s
    where problem_id = {problem_id} and {in_scope} and state <> 'cancelled' and excluded_at is null
) s
cross join lateral (
    select problem_version from judge_requests where submission_id = s.id and generation = s.verdict_generation offset 0
) r
where not is_outdated(r.problem_version, {tenant}, {problem_id})
