-- Returns the user and problem of each cell that has a verdict from an older version of its problem. Any submission
-- of the cell counts, because a rejudge may make it the best one. A verdict that an operator has kept doesn't,
-- and neither does a submission that a chosen one replaces.
--
-- `problems`: the problems of the page

with changed as materialized (
    select problem.id as problem_id, newest.id as version
    from unnest({problems}::text[]) as problem (id)
    cross join lateral (
        select id, number from problem_versions
        where tenant = {tenant} and problem_id = problem.id
        order by number desc limit 1
    ) newest
    where newest.number > 1
),

judged as materialized (
    select id, tenant, user_id, problem_id, state, verdict_generation
    from submissions
    where verdict is not null
        and excluded_at is null
        and ({problem_id}::text is null or problem_id = {problem_id})
        and ({last_user}::text is null or user_id <= {last_user})
        and {in_time}
        and {in_scope}
)

select distinct s.user_id, s.problem_id
from judged s
join changed on changed.problem_id = s.problem_id
-- If no problem has changed, this condition saves reading the submissions.
where exists (select from changed)
    and (
        select case
            when r.problem_version <> changed.version and is_outdated(r.problem_version, {tenant}, s.problem_id)
                then not {is_kept} and not {yields_to_choice}
        end
        from judge_requests r
        where r.submission_id = s.id and r.generation = s.verdict_generation
    )
