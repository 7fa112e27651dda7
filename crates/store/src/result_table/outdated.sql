-- Returns the user and problem of each cell that has a verdict from an older version of its problem. Any submission
-- of the cell counts, because a rejudge may make it the best one.
--
-- cells.sql describes $1 to $10.
--
-- $11: the problems of the page

with changed as materialized (
    select problem.id as problem_id, newest.id as version
    from unnest($11::text[]) as problem (id)
    cross join lateral (
        select id, number from problem_versions
        where tenant = $1 and problem_id = problem.id
        order by number desc limit 1
    ) newest
    where newest.number > 1
),

judged as materialized (
    select id, user_id, problem_id, verdict_generation
    from submissions
    where verdict is not null
        and excluded_at is null
        and ($6::text is null or problem_id = $6)
        and ($10::text is null or user_id <= $10)
        and {in_time}
        and {in_scope}
)

select distinct judged.user_id, judged.problem_id
from judged
join changed on changed.problem_id = judged.problem_id
-- If no problem has changed, this condition saves reading the submissions.
where exists (select from changed)
    and changed.version <> (
        select problem_version from judge_requests
        where submission_id = judged.id and generation = judged.verdict_generation
    )
