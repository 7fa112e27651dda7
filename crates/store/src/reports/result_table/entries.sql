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
    case
        when problem_id = any({problems_by_groups}::text[]) then coalesce(converted.groups, group_results_of(group_scores))
    end as groups
from (
    select
        *,
        case when {trust_submitted_at} then submitted_at else arrived_at end as time,
        {is_covered} as is_covered
    from result_entries
) entry
-- Converting the groups here would take far longer. That's left for a submission with a single one.
left join (
    select user_id, problem_id, submission_id as id, group_results as groups
    from counted_scores
    where problem_id = any({problems_by_groups}::text[]) and {in_page}
) converted using (user_id, problem_id, id)
where (source = 'submission' or {has_expired})
    and {in_page}
    and not (is_replaced and is_covered)
    and ({deadline}::timestamptz is null or time < {deadline})
