-- Returns the submission to export for each user and problem: its id if it is stored, or else its `ExpiredResult`. It is
-- the later of these two, or the newest submission if neither exists:
--
-- * the submission that earned the result
-- * the hand-in that was graded last. One that no finished grading has recorded counts from its arrival.
--
-- The statement sorts and never joins, so wrong planner statistics can't make it quadratic.
--
-- `with_hand_ins`: whether hand-ins are considered

with entry as (
    select *, coalesce(score > 0, false) as has_points from ({entries}) entry
),

best as (
    select distinct on (user_id, problem_id)
        user_id, problem_id, id, submitted_at, score, is_stored,
        case when has_points or is_accepted then submitted_at end as counts_since,
        submitted_at = min(submitted_at) filter (where is_accepted) over (partition by user_id, problem_id) as is_solving
    from entry
    order by
        user_id, problem_id,
        case when has_points then score end desc nulls last,
        case when has_points or is_accepted then submitted_at end,
        case when has_points or is_accepted then id end,
        is_stored desc, submitted_at desc, id desc
),

candidate as (
    select * from best
    union all
    select
        user_id, problem_id, id, submitted_at, score, is_stored,
        coalesce((select graded_at from graded_submissions where submission_id = entry.id), submitted_at),
        null
    from entry
    -- A grading's key ends with a UUID of version 5.
    where {with_hand_ins} and key like {grading_prefix} || '________-____-5___-____-____________'
)

select distinct on (user_id, problem_id)
    case when is_stored then id end as stored_id,
    case when not is_stored then json_build_object(
        'user_id', user_id,
        'user_name', (select name from display_names n where (n.tenant, n.kind, n.id) = ({tenant}, 'user', user_id)),
        'problem_id', problem_id,
        'submission_id', id,
        'submitted_at', submitted_at,
        'score', score,
        'is_accepted', is_solving is true
    )::text end as expired
from candidate
order by user_id, problem_id, counts_since desc nulls last, id desc
limit {limit}
