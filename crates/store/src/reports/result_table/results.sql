-- Subquery: each user's result for each problem. The arrays have an element for each entry, the oldest first, and
-- `places` are those of the entries that earned the score.

select windowed.*, result.*
from (
    -- Unlike `group by`, a window orders all arrays with one sort.
    select
        user_id, problem_id,
        row_number() over cell as place,
        bool_or(score is not null) over cell as has_score,
        bool_or(is_unjudged) over cell as is_unjudged,
        bool_or(is_withheld) over cell as has_withheld,
        array_agg(id) over cell as ids,
        array_agg(case when is_stored then id end) over cell as stored_ids,
        array_agg(submitted_at) over cell as times,
        array_agg(score) over cell as scores,
        array_agg(max_score) over cell as max_scores,
        array_agg(groups) over cell as groups,
        array_agg(is_chosen) over cell as are_chosen,
        array_agg(is_attempt) over cell as are_attempts,
        array_position(array_agg(is_accepted) over cell, true) as first_accepted,
        count(*) over cell as newest
    from ({entries}) entry
    window cell as (
        partition by user_id, problem_id
        order by submitted_at, id, is_stored
        rows between unbounded preceding and unbounded following
    )
) windowed
left join problem_scales scale
    on (scale.tenant, scale.problem_id, scale.scope_kind, scale.scope_id)
        = ({tenant}, windowed.problem_id, {scope_kind}, {scope_id})
left join lateral (select * from best_result(scale, scores, max_scores, groups) where has_score offset 0) result on true
-- With `= 1`, the planner expects so few cells that it hashes them instead of the scales.
where place < 2
