-- Returns the cells of a page, in the field order of `Cell`.
--
-- `deadline`: deadline (exclusive), or null
-- `has_expired`: whether retention has deleted any verdict
-- `trust_submitted_at`: whether the `submitted_at` of a request can meet the deadline too
-- `last_user`: the page's last user, or null

with entry as (
    select
        user_id, problem_id, id, created_at as submitted_at, score, max_score,
        verdict is not distinct from 'accepted' as is_accepted,
        not starts_with(verdict, 'compile_') as is_attempt,
        state <> 'judged' as is_unjudged,
        true as is_stored,
        idempotency_key as key
    from submissions
    where state <> 'cancelled' and excluded_at is null and {in_scope}

    -- Scores and accepts outlive their submissions. Repeating a stored one does no harm, because these are no attempts.
    union all
    select user_id, problem_id, submission_id, submitted_at, score, max_score, false, false, false, false, null
    from counted_scores
    where {has_expired} and {in_scope}

    union all
    select
        user_id, problem_id, case when not is_reconstructed then submission_id end, submitted_at, null, null,
        true, false, false, false, null
    from accepted_submissions
    where {has_expired} and counts and {in_scope}
),

-- Each entry with all those of its cell, the oldest first. Unlike `group by`, a window orders all arrays with one sort.
with_cell as (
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
            when max(score) over cell = 0 and last_value(score = 0 and starts_with(key, 'folder-')) over cell
                then (count(*) over cell)::int
            when max(score) over cell is not null then array_position(array_agg(score) over cell, max(score) over cell)
            else array_position(array_agg(is_accepted) over cell, true)
        end as best
    from entry
    where ({problem_id}::text is null or problem_id = {problem_id})
        and (
            {deadline}::timestamptz is null
            or submitted_at < {deadline}
            or {trust_submitted_at} and {deadline} > coalesce(
                (
                    select k.submitted_at
                    from submission_keys k
                    where k.tenant = {tenant} and k.idempotency_key = entry.key
                ),
                (select t.submitted_at from expired_submission_times t where t.submission_id = entry.id)
            )
        )
        and ({last_user}::text is null or user_id <= {last_user})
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
from with_cell
where place = 1
