-- Of the newest submissions of a problem, returns those that have compiled and have their verdict from one version.
-- Another version may have other cases under the same numbers.
--
-- $1: tenant
-- $2: problem id
-- $3: id of the version

select s.id
from (select * from submissions where (tenant, problem_id) = ($1, $2) order by id desc limit 200) s
where s.excluded_at is null
    and not starts_with(s.verdict, 'compile_')
    and $3 = (
        select problem_version from judge_requests where submission_id = s.id and generation = s.verdict_generation
    )
