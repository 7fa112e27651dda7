-- Lists the items of a batch as JSON for `Item` and `Difference`, in id order. A null filter matches all.
--
-- $1: batch id
-- $2: tenant
-- $3: only submissions with a higher id
-- $4: page size
-- $5: kind of change
-- $6: old verdict, or `none`
-- $7: new verdict
-- $8: user id
-- $9: problem id
-- $10: language
-- $11: state, `unfinished` or `all`; null lists only the changed and the unstable verdicts and scores

select row_to_json(d)::text
from (
    select
        i.submission_id, i.verdict_before as before, i.verdict_after as after, i.shadow_id, i.message, i.updated_at,
        case
            -- Applying the batch will skip it.
            when i.state = 'judged'
                and (select state from rejudge_batches where id = $1) in ('compared', 'applying')
                and not exists (
                    {applicable}
                )
                then 'overtaken'
            else i.state
        end as state,
        array_remove(i.earlier_verdicts || i.verdict_after, null) as runs,
        i.score_before, i.score_after, array_remove(i.earlier_scores || i.score_after, null) as run_scores, i.unstable,
        s.external_id, s.user_id, s.problem_id, r.language,
        (select name from display_names n where (n.tenant, n.kind, n.id) = ($2, 'user', s.user_id)) as user_name,
        (select name from display_names n where (n.tenant, n.kind, n.id) = ($2, 'problem', s.problem_id)) as problem_name
    from (
        select *
        from rejudge_items
        cross join lateral (
            select (verdict_after <> any(earlier_verdicts) or score_after <> any(earlier_scores)) is true as unstable
        ) runs
        where batch_id = (select id from rejudge_batches where id = $1 and tenant = $2)
            and submission_id > $3
            and case coalesce($11::text, 'differences')
                when 'differences' then verdict_after is not null
                    and ((verdict_before, score_before) is distinct from (verdict_after, score_after) or unstable)
                when 'unfinished' then state in ('waiting', 'begun')
                else $11 in (state, 'all')
            end
            and case $5::text
                when 'loses_accepted' then verdict_before = 'accepted' and verdict_after <> 'accepted'
                when 'gains_accepted' then verdict_before is distinct from 'accepted' and verdict_after = 'accepted'
                when 'loses_points' then verdict_after is not null and coalesce(score_after, 0) < score_before
                when 'gains_points' then score_after > coalesce(score_before, 0)
                when 'unstable' then unstable
                else true
            end
            and ($6::text is null or coalesce(verdict_before, 'none') = $6)
            and ($7::text is null or verdict_after = $7)
        order by submission_id
    ) i
    -- Retention may have deleted the submission.
    left join lateral (select * from submissions where id = i.submission_id offset 0) s on true
    left join lateral (
        select request_language(body) as language from judge_requests where submission_id = s.id limit 1
    ) r on true
    where ($8::text is null or s.user_id = $8)
        and ($9::text is null or s.problem_id = $9)
        and ($10::text is null or r.language = $10)
    order by i.submission_id
    limit $4
) d
