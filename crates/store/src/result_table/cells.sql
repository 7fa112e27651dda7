-- Returns the cells of a page, in the field order of `Cell`.
--
-- in_scope.sql describes $1 to $5.
--
-- $6: problem id, or null
-- $7: deadline (exclusive), or null
-- $8: whether retention has deleted any verdict
-- $9: the page's last user, or null

with entry as (
    select
        user_id, problem_id, id, created_at as submitted_at, score, max_score,
        verdict is not distinct from 'accepted' as is_accepted,
        not starts_with(verdict, 'compile_') as is_attempt,
        state <> 'judged' as is_unjudged,
        true as is_stored
    from submissions
    where state <> 'cancelled' and excluded_at is null and {in_scope}

    -- Scores and accepts outlive their submissions. Repeating a stored one does no harm, because these are no attempts.
    union all
    select user_id, problem_id, submission_id, submitted_at, score, max_score, false, false, false, false
    from counted_scores
    where $8 and {in_scope}

    union all
    select
        user_id, problem_id, case when not is_reconstructed then submission_id end, submitted_at, null, null,
        true, false, false, false
    from accepted_submissions
    where $8 and counts and {in_scope}
),

-- Each entry with the figures of its cell.
summed as (
    select
        user_id, problem_id, id, submitted_at, score, max_score,
        score is not null or is_accepted as earns,
        count(*) filter (where is_attempt) over earlier as attempts_before,
        count(*) filter (where is_attempt) over whole as attempts,
        min(submitted_at) filter (where is_accepted) over whole as solved_at,
        bool_or(is_unjudged) over whole as is_unjudged,
        last_value(case when is_stored then id end) over whole as last_id,
        is_stored
    from entry
    where ($6::text is null or problem_id = $6)
        and ($7::timestamptz is null or submitted_at < $7)
        and ($9::text is null or user_id <= $9)
    window
        cell as (partition by user_id, problem_id order by submitted_at, id, is_stored),
        earlier as (cell rows between unbounded preceding and 1 preceding),
        whole as (cell rows between unbounded preceding and unbounded following)
)

-- The earliest entry with the best score, or else the earliest accepted one.
select distinct on (user_id, problem_id)
    user_id, problem_id, score::float8, max_score::float8, solved_at,
    case when earns then id end,
    case when earns then submitted_at end,
    case when earns then attempts_before else attempts end,
    is_unjudged, last_id,
    earns and not is_stored
from summed
order by user_id, problem_id, score desc nulls last, earns desc, submitted_at, id, is_stored desc
