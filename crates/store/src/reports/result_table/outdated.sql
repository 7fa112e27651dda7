-- Returns the user and problem of each cell that has a verdict from an older version of its problem. Any submission
-- of the cell counts, because a rejudge may make it the best one. A verdict that an operator has kept doesn't,
-- and neither does a submission that a chosen one replaces.
--
-- `problems`: the problems of the page

with changed as materialized (
    select id
    from unnest({problems}::text[]) as problem (id)
    where (select max(number) from problem_versions where tenant = {tenant} and problem_id = problem.id) > 1
),

judged as materialized (
    select
        id, user_id, problem_id, state, verdict_generation,
        (select problem_version from judge_requests where submission_id = s.id and generation = s.verdict_generation)
    from submissions s
    -- If no problem has changed, the first condition saves reading the submissions.
    where exists (select from changed)
        and (problem_id in (select id from changed)) is true
        and verdict is not null
        and excluded_at is null
        and {in_time}
        and {in_page}
),

-- `offset 0` makes this ask once about each version.
outdated as materialized (
    select *
    from (select distinct problem_id, problem_version from judged offset 0) used
    where is_outdated(problem_version, {tenant}, problem_id)
)

select user_id, problem_id
from (
    select user_id, problem_id, array_agg(id) as ids, array_agg(state) as states, array_agg(verdict_generation) as generations
    from judged
    where ((problem_id, problem_version) in (select * from outdated)) is true
    group by user_id, problem_id
) cell
-- The first such submission of a cell is enough.
where exists (
    select
    from (
        select {tenant}::text collate "C" as tenant, cell.problem_id, *
        from unnest(ids, states, generations) as one (id, state, verdict_generation)
    ) s
    where case when not {is_kept} then not {yields_to_choice} end
    offset 0
)
