-- Returns the submissions to export for each user and problem: the id of a stored one, or else its `ExpiredResult`, and
-- whether it is one of several. That's the submission that earned the result, or all those whose groups it adds up.
-- Without a result, it's the chosen submission, or else the newest.
--
-- The statement sorts and never joins the entries, so wrong planner statistics can't make it quadratic.

with entry as (
    select *, coalesce(score > 0, false) as has_points from ({entries}) entry where is_chosen or not is_withheld
),

best as (
    select distinct on (user_id, problem_id)
        user_id, problem_id, id, submitted_at, score, is_stored,
        submitted_at = min(submitted_at) filter (where is_accepted) over (partition by user_id, problem_id)
            as is_solving,
        has_points and goes_by_groups as goes_by_groups
    from entry
    order by
        user_id, problem_id,
        case when has_points then share end desc nulls last,
        case when has_points or is_accepted then submitted_at end,
        case when has_points or is_accepted then id end,
        is_chosen desc, is_stored desc, submitted_at desc, id desc
),

cell_by_groups as (
    select
        user_id, problem_id,
        array_agg(id order by submitted_at, id) as ids,
        array_agg(submitted_at order by submitted_at, id) as times,
        array_agg(score order by submitted_at, id) as scores,
        array_agg(max_score order by submitted_at, id) as max_scores,
        array_agg(group_scores order by submitted_at, id) as group_scores,
        array_agg(id) filter (where is_stored) as stored_ids,
        min(submitted_at) filter (where is_accepted) as solved_at
    from entry
    where goes_by_groups
    group by user_id, problem_id
    having bool_or(has_points)
),

exported as (
    select user_id, problem_id, id, submitted_at, score, is_stored, is_solving, false as is_one_of_several
    from best
    where not goes_by_groups

    union all
    select
        user_id, problem_id, ids[place], times[place], scores[place], (ids[place] = any(stored_ids)) is true,
        times[place] = solved_at, cardinality(places) > 1
    from cell_by_groups cell
    cross join lateral (
        select places
        from problem_scales scale, best_by_groups(scale, scores, max_scores, group_scores)
        where (scale.tenant, scale.problem_id) = ({tenant}, cell.problem_id)
        offset 0
    ) result
    cross join unnest(places) as place
)

select
    case when is_stored then id end as stored_id,
    case when not is_stored then json_build_object(
        'user_id', user_id,
        'user_name', (select name from display_names n where (n.tenant, n.kind, n.id) = ({tenant}, 'user', user_id)),
        'problem_id', problem_id,
        'submission_id', id,
        'submitted_at', submitted_at,
        'score', score,
        'is_accepted', is_solving is true
    )::text end as expired,
    is_one_of_several
from exported
order by user_id, problem_id, submitted_at desc, id desc
limit {limit}
