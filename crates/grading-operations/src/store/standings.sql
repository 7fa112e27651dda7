-- Returns a `Standing` for each of the submissions `ids`. As in the results, a score is converted to the points of its
-- contest or course. The whole tenant's points follow every upload, so an outdated score keeps its own there.

select
    s.id, s.state, s.generation, s.verdict_judge_id, s.verdict,
    result.score::float8 as score,
    result.max_score::float8 as max_score,
    s.excluded_at is not null as is_excluded,
    age,
    exists (
        select
        from rejudge_items i
        join rejudge_batches b on b.id = i.batch_id
        where i.submission_id = s.id and i.state = 'judged' and b.state = 'applying'
    ) as is_being_applied
from unnest({ids}::uuid[]) as wanted (id)
cross join lateral (select * from submissions where id = wanted.id offset 0) s
left join lateral (
    select problem_version from judge_requests where submission_id = s.id and generation = s.generation offset 0
) r on true
cross join lateral (select {age} as age offset 0) standing
left join lateral (
    select scale
    from problem_scales scale
    where (tenant, problem_id, scope_id) = ({tenant}, s.problem_id, coalesce(s.contest_id, s.course_id, ''))
        and scope_kind = case when s.contest_id is not null then 'contest' when s.course_id is not null then 'course' else 'all' end
        and (scope_kind <> 'all' or age <> 'outdated')
    offset 0
) found on true
cross join best_result(
    found.scale, array[s.score], array[s.max_score],
    array[case when (found.scale).goes_by_groups then group_results_of(s.group_scores) end]
) result
