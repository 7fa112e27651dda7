-- Of the newest submissions of a problem, returns those that have compiled and have their verdict from one version,
-- or from one with the same fingerprint. Any other may have other cases under the same numbers.

select s.id
from (
    -- The array keeps the planner from following the primary key through the submissions of all problems.
    select *
    from submissions
    where tenant = any(array[{tenant}]) and problem_id = {problem_id}
    order by tenant, id desc
    limit 200
) s
where s.excluded_at is null
    and not starts_with(s.verdict, 'compile_')
    and (select fingerprint from problem_versions where id = {version}) = (
        select fingerprint
        from problem_versions
        where id = (select problem_version from judge_requests where submission_id = s.id and generation = s.verdict_generation)
    )
