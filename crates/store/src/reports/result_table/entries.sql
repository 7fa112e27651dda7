-- Subquery: the rows of `result_entries` that count in the table. The scores and accepts of stored submissions only
-- repeat them, which does no harm because they aren't attempts.
--
-- A withheld entry has no result.
--
-- `deadline`: deadline (exclusive), or null
-- `has_expired`: whether retention has deleted any verdict
-- `trust_submitted_at`: false to go by the time of arrival

select
    user_id, problem_id, id, time as submitted_at, is_attempt, is_unjudged, is_chosen, is_withheld and is_covered as is_withheld,
    source = 'submission' as is_stored,
    is_accepted and not (is_withheld and is_covered) as is_accepted,
    case when not (is_withheld and is_covered) then score end as score,
    max_score,
    -- Carrying the groups of other problems would only slow down the sort.
    case when problem_id = any({problems_by_groups}::text[]) then group_scores end as group_scores
from (
    select
        *,
        case when {trust_submitted_at} then submitted_at else arrived_at end as time,
        {is_covered} as is_covered
    from result_entries
) entry
where (source = 'submission' or {has_expired})
    and {in_scope}
    and ({problem_id}::text is null or problem_id = {problem_id})
    and not (is_replaced and is_covered)
    and ({deadline}::timestamptz is null or time < {deadline})
