-- Returns the cells of a page, in the field order of `Cell`. The view `best_scores_now` applies the same rules.
--
-- `last_user`: the page's last user, or null

-- Each entry with all those of its cell, the oldest first. Unlike `group by`, a window orders all arrays with one sort.
with windowed as (
    select
        user_id, problem_id,
        row_number() over cell as place,
        max(share) over cell as share,
        min(submitted_at) filter (where is_accepted) over cell as solved_at,
        bool_or(is_unjudged) over cell as is_unjudged,
        bool_or(is_withheld) over cell as has_withheld,
        array_agg(id) over cell as ids,
        array_agg(case when is_stored then id end) over cell as stored_ids,
        array_agg(submitted_at) over cell as times,
        array_agg(score) over cell as scores,
        array_agg(max_score) over cell as max_scores,
        array_agg(group_scores) over cell as group_scores,
        array_agg(is_attempt) over cell as are_attempts,
        count(*) over cell as newest,
        -- The place of the earliest entry with the best share, or else of the earliest accepted one.
        case
            when row_number() over cell > 1 then null
            when max(share) over cell is not null then array_position(array_agg(share) over cell, max(share) over cell)
            else array_position(array_agg(is_accepted) over cell, true)
        end as best_alone
    from ({entries}) entry
    where {last_user}::text is null or user_id <= {last_user}
    window cell as (
        partition by user_id, problem_id
        order by submitted_at, id, is_stored
        rows between unbounded preceding and unbounded following
    )
),

scaled as (
    select
        windowed.*,
        case
            when by_groups.score is not null then by_groups.score
            when scale.max_score <> max_scores[best_alone] then round(share * scale.max_score, 6)
            else scores[best_alone]
        end as score,
        case when share is not null then coalesce(scale.max_score, max_scores[best_alone]) end as max_score,
        coalesce(by_groups.places[cardinality(by_groups.places)], best_alone) as best,
        coalesce(cardinality(by_groups.places) > 1, false) as is_combined
    from windowed
    left join problem_scales scale on (scale.tenant, scale.problem_id) = ({tenant}, windowed.problem_id)
    left join lateral (
        select *
        from best_by_groups(scale, scores, max_scores, group_scores)
        where scale.goes_by_groups and share > 0 and (newest > 1 or scale.have_groups_changed)
        offset 0
    ) by_groups on true
    -- With `= 1`, the planner expects so few cells that it hashes them instead of the scales.
    where place < 2
)

select
    user_id, problem_id, score::float8, max_score::float8, is_combined, solved_at,
    ids[best] as submission_id,
    times[best] as submitted_at,
    cardinality(array_positions(are_attempts[:coalesce(best - 1, newest)], true))::bigint as attempts,
    is_unjudged,
    has_withheld and best is null as is_withheld,
    stored_ids[newest] as last_submission_id,
    best is not null and (ids[best] = any(stored_ids)) is not true as is_expired
from scaled
