-- Lists the items of a batch as JSON for `Item` and `Difference`, in id order. A null filter matches all.
--
-- Placeholder `is_next` skips the items up to `previous.id`, and those before the user's or problem's next submission.
--
-- `after`: only submissions with a higher id
-- `old_verdict`: old verdict, or `none`
-- `step_size`: number of items that are checked together
-- `state`: state, `unfinished` or `all`; null lists only the changed and the unstable verdicts and scores

with recursive scanned (id, matching_ids, matches) as (
    select {after}::uuid, array[]::uuid[], 0
    union all
    select step.ids[cardinality(step.ids)], checked.ids, previous.matches + cardinality(checked.ids)
    from scanned previous
    cross join lateral (
        select array(
            select submission_id
            from rejudge_items
            -- With an equality, the planner could follow the index by submission through the items of all batches.
            where batch_id = any(array(select id from rejudge_batches where id = {batch} and tenant = {tenant}))
                and {is_next}
                and case coalesce({state}::text, 'differences')
                    when 'differences' then verdict_after is not null
                        and (
                            (verdict_before, score_before) is distinct from (verdict_after, score_after)
                            or {is_unstable}
                        )
                    when 'unfinished' then state in ('waiting', 'begun')
                    else {state} in (state, 'all')
                end
                and case {change}::text
                    when 'loses_accepted' then verdict_before = 'accepted' and verdict_after <> 'accepted'
                    when 'gains_accepted' then verdict_before is distinct from 'accepted' and verdict_after = 'accepted'
                    when 'loses_points' then verdict_after is not null and coalesce(score_after, 0) < score_before
                    when 'gains_points' then score_after > coalesce(score_before, 0)
                    when 'unstable' then {is_unstable}
                    else true
                end
                and ({old_verdict}::text is null or coalesce(verdict_before, 'none') = {old_verdict})
                and ({new_verdict}::text is null or verdict_after = {new_verdict})
            order by batch_id, submission_id
            limit {step_size}
        ) as ids
        offset 0
    ) step
    cross join lateral (
        select array(
            select id
            from (
                select unnest(step.ids)
                except all
                {in_other_languages}
            ) s (id)
            where ({user_id}::text is null or (select user_id from submissions where id = s.id) = {user_id})
                and ({problem_id}::text is null or (select problem_id from submissions where id = s.id) = {problem_id})
                and {has_language}
        ) as ids
        offset 0
    ) checked
    where previous.matches < {limit} and cardinality(step.ids) > 0
),

page as materialized (
    select
        i.submission_id, i.verdict_before as before, i.verdict_after as after, i.shadow_id, i.message, i.updated_at,
        case
            -- Applying the batch will skip it.
            when i.state = 'judged'
                and (select state from rejudge_batches where id = {batch}) in ('compared', 'applying')
                and not exists (
                    {applicable}
                )
                then 'overtaken'
            else i.state
        end as state,
        array_remove(i.earlier_verdicts || i.verdict_after, null) as runs,
        i.score_before, i.score_after, array_remove(i.earlier_scores || i.score_after, null) as run_scores,
        {is_unstable} as unstable,
        s.external_id, s.user_id, s.problem_id,
        (select language from submission_search where tenant = {tenant} and submission_id = s.id) as spelling
    from (select unnest(matching_ids) as id from scanned order by 1 limit {limit}) found
    cross join lateral (select * from rejudge_items where batch_id = {batch} and submission_id = found.id offset 0) i
    -- Retention may have deleted the submission.
    left join lateral (select * from submissions where id = i.submission_id offset 0) s on true
),

{page_names}

select row_to_json(d)::text
from (
    select
        page.*,
        -- The search index may have a backlog, of both new and deleted submissions.
        case when user_id is not null then coalesce(
            (select by_spelling from languages) ->> spelling, submission_language({tenant}, submission_id)
        ) end as language,
        (select name from display_names n where (n.tenant, n.kind, n.id) = ({tenant}, 'user', user_id)) as user_name,
        (select by_id from problems) ->> problem_id as problem_name
    from page
    order by submission_id
) d
