-- Subquery: everything that counts in the table. These are the stored submissions, and the scores and accepts of expired
-- ones. Scores are compared by their `share`, because a problem's points can change.
--
-- An entry that a chosen submission replaces is left out, and a withheld one has no result. If nothing could be
-- submitted in their place, the replaced entries stay as withheld ones, so that their cell says so.
--
-- `chosen_problems`: the problems for which the scope has chosen submissions
-- `deadline`: deadline (exclusive), or null
-- `has_expired`: whether retention has deleted any verdict
-- `trust_submitted_at`: whether the `submitted_at` of a request can meet the deadline too

select
    user_id, problem_id, id, submitted_at, is_attempt, is_unjudged, is_stored, goes_by_groups,
    choice.submission_id is not null as is_chosen,
    is_withheld is true as is_withheld,
    is_accepted and is_withheld is not true as is_accepted,
    case when is_withheld is not true then score end as score,
    case when is_withheld is not true then max_score end as max_score,
    case when is_withheld then null when max_score > 0 then score / max_score else score end as share,
    -- Carrying the groups of other problems would only slow down the sort.
    case when goes_by_groups and is_withheld is not true then group_scores end as group_scores
from (
    select
        user_id, problem_id, contest_id, course_id, id, created_at as submitted_at, score, max_score, group_scores,
        verdict is not distinct from 'accepted' as is_accepted,
        not starts_with(verdict, 'compile_') as is_attempt,
        state <> 'judged' as is_unjudged,
        true as is_stored,
        idempotency_key as key
    from submissions
    where state <> 'cancelled' and excluded_at is null and {in_scope}

    -- Scores and accepts outlive their submissions. Repeating a stored one does no harm, because these are no attempts.
    union all
    select
        user_id, problem_id, contest_id, course_id, submission_id, submitted_at, score, max_score, group_scores,
        false, false, false, false, null
    from counted_scores
    where {has_expired} and {in_scope}

    union all
    select
        user_id, problem_id, contest_id, course_id, case when not is_reconstructed then submission_id end, submitted_at,
        null, null, null, true, false, false, false, null
    from accepted_submissions
    where {has_expired} and counts and {in_scope}
) s
cross join lateral (
    select problem_id in (select problem_id from problem_scales where tenant = {tenant} and goes_by_groups)
) scale (goes_by_groups)
-- Without chosen problems, the planner drops the lookup and its condition. `offset 0` keeps it a lookup by key.
left join lateral (
    select * from ({choice} offset 0) choice where s.problem_id = any({chosen_problems}::text[]) offset 0
) choice on cardinality({chosen_problems}::text[]) > 0
where ({problem_id}::text is null or problem_id = {problem_id})
    and (cardinality({chosen_problems}::text[]) = 0 or choice.submission_id is null or choice.submission_id = s.id)
    and (
        {deadline}::timestamptz is null
        or submitted_at < {deadline}
        or {trust_submitted_at} and {deadline} > coalesce(
            (
                select k.submitted_at
                from submission_keys k
                where k.tenant = {tenant} and k.idempotency_key = s.key
            ),
            (select t.submitted_at from expired_submission_times t where t.submission_id = s.id)
        )
    )
