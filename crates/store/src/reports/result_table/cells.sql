-- Returns the cells of a page, in the field order of `Cell`.
--
-- `last_user`: the page's last user, or null

-- Each entry with all those of its cell, the oldest first. Unlike `group by`, a window orders all arrays with one sort.
with windowed as (
    select
        user_id, problem_id,
        row_number() over cell as place,
        max(score) over cell as score,
        min(submitted_at) filter (where is_accepted) over cell as solved_at,
        bool_or(is_unjudged) over cell as is_unjudged,
        array_agg(id) over cell as ids,
        array_agg(case when is_stored then id end) over cell as stored_ids,
        array_agg(submitted_at) over cell as times,
        array_agg(max_score) over cell as max_scores,
        array_agg(is_attempt) over cell as are_attempts,
        count(*) over cell as newest,
        -- The place of the earliest entry with the best score, or else of the earliest accepted one.
        -- A folder's hand-in without points shows its last try, which has the most files.
        case
            when row_number() over cell > 1 then null
            when max(score) over cell = 0 and last_value(score = 0 and starts_with(key, {grading_prefix})) over cell
                then (count(*) over cell)::int
            when max(score) over cell is not null then array_position(array_agg(score) over cell, max(score) over cell)
            else array_position(array_agg(is_accepted) over cell, true)
        end as best
    from ({entries}) entry
    where {last_user}::text is null or user_id <= {last_user}
    window cell as (
        partition by user_id, problem_id
        order by submitted_at, id, is_stored
        rows between unbounded preceding and unbounded following
    )
)

select
    user_id, problem_id, score::float8, max_scores[best]::float8 as max_score, solved_at,
    ids[best] as submission_id,
    times[best] as submitted_at,
    cardinality(array_positions(are_attempts[:coalesce(best - 1, newest)], true))::bigint as attempts,
    is_unjudged,
    stored_ids[newest] as last_submission_id,
    best is not null and (ids[best] = any(stored_ids)) is not true as is_expired
from windowed
where place = 1
