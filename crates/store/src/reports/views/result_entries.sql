-- Everything that may count in a user's result, with its time and what a grading has decided about it. The results,
-- their exports and the public views all start here. The `source` is a stored `submission`, or a `score` or an `accept`,
-- both of which outlive their submission. A submission has `group_scores`, and a score has `group_results`.

create or replace view result_entries as
select
    source, tenant, contest_id, course_id, problem_id, user_id, id, e.submitted_at, arrived_at, ranked_at,
    score, max_score, group_scores, is_accepted, is_attempt, is_unjudged,
    choice.submitted_at as chosen_submitted_at,
    choice.chosen_at,
    coalesce(choice.submission_id = e.id, false) as is_chosen,
    choice.submission_id is not null and choice.submission_id is distinct from e.id as is_replaced,
    coalesce(choice.is_withheld, false) as is_withheld,
    group_results
from (
    select
        'submission'::text as source, tenant, contest_id, course_id, problem_id, user_id, id,
        coalesce(backdated_to, created_at) as submitted_at, created_at as arrived_at, null::timestamptz as ranked_at,
        score, max_score, group_scores, null::group_results as group_results,
        verdict is not distinct from 'accepted' as is_accepted,
        not starts_with(verdict, 'compile_') as is_attempt,
        state <> 'judged' as is_unjudged
    from submissions
    where state <> 'cancelled' and excluded_at is null

    union all
    select
        'score', tenant, contest_id, course_id, problem_id, user_id, submission_id,
        submitted_at, coalesce(arrived_at, submitted_at), null, score, max_score, null, group_results,
        false, false, false
    from counted_scores

    union all
    select
        'accept', tenant, contest_id, course_id, problem_id, user_id,
        case when not is_reconstructed then submission_id end,
        coalesce(made_at, submitted_at), coalesce(arrived_at, submitted_at), submitted_at, null, null, null, null,
        true, false, false
    from accepted_submissions
    where counts
) e
-- `offset 0` keeps this a lookup by key.
left join lateral (
    select
        c.submission_id, c.submitted_at, c.chosen_at,
        c.released_generation is null or exists (
            select from submissions s where s.id = c.submission_id and s.verdict_generation <> c.released_generation
            offset 0
        ) as is_withheld
    from chosen_submissions c
    where (c.tenant, c.course_id, c.contest_id, c.problem_id, c.user_id)
            = (e.tenant, coalesce(e.course_id, ''), coalesce(e.contest_id, ''), e.problem_id, e.user_id)
        and e.submitted_at <= c.chosen_at
        -- This is checked once, and saves all lookups on a site without gradings.
        and (select exists (select from chosen_submissions))
    offset 0
) choice on true;
