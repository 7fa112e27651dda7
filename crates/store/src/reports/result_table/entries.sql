-- Subquery: everything that counts in the table. These are the stored submissions, and the scores and accepts of expired
-- ones.
--
-- `deadline`: deadline (exclusive), or null
-- `has_expired`: whether retention has deleted any verdict
-- `trust_submitted_at`: whether the `submitted_at` of a request can meet the deadline too

select *
from (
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
) entry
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
