-- Returns a `Standing` for each of the submissions `ids`. As in the results, the score of a verdict that was kept from
-- an older version is converted to the problem's current points.

select
    s.id, s.state, s.generation, s.verdict_judge_id, s.verdict,
    case
        when scale.goes_by_groups
            then (best_by_groups(scale, array[s.score], array[s.max_score], array[s.group_scores])).score
        else coalesce(round(s.score * scale.max_score / nullif(s.max_score, 0), 6), s.score)
    end::float8 as score,
    coalesce(scale.max_score, s.max_score)::float8 as max_score,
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
cross join lateral ({age}) as standing (age)
left join problem_scales scale
    on (scale.tenant, scale.problem_id) = ({tenant}, s.problem_id) and age = 'kept' and s.score is not null
