-- Counts the students in a scope who have a verdict from a version with this one's fingerprint, and those of them who
-- are accepted. An expired accept has no version, so it counts if it was earned after the last real change.

with alike as materialized (
    select other.id, other.created_at, other.number
    from problem_versions this
    join problem_versions other using (tenant, problem_id, fingerprint)
    where this.id = {version}
),

judged as (
    select s.user_id, s.verdict = 'accepted' as is_accepted
    from (
        select id, user_id, verdict, verdict_generation
        from submissions s
        where problem_id = {problem_id} and {in_scope} and state <> 'cancelled' and excluded_at is null
    ) s
    cross join lateral (
        select problem_version from judge_requests where submission_id = s.id and generation = s.verdict_generation offset 0
    ) r
    where r.problem_version = any(array(select id from alike))

    union all
    select user_id, true
    from accepted_submissions a
    where (select removed > 0 from sweeps where kind = 'verdicts')
        and problem_id = {problem_id} and {in_scope} and counts and not is_imported
        and accepted_at >= (
            -- The first of the versions with this fingerprint that no other has followed.
            select min(created_at) from alike first
            where (select count(*) from alike where number >= first.number) > (select max(number) from alike) - first.number
        )
        and not exists (select from submissions where id = a.submission_id offset 0)
)

select count(distinct user_id) as judged, count(distinct user_id) filter (where is_accepted) as accepted
from judged
