-- Returns the newest 100 generations of a submission, oldest first, as JSON for `JudgingRow`.
--
-- The verdict of an earlier generation is in its event. An imported verdict has no event, and retention may have
-- deleted it; the next rejudge has then noted the verdict and the score that it found.
--
-- `tenant`: tenant; its shadows are found too

with judging as (
    select
        g.generation, q.body, q.problem_version, q.decided_at, events.*, r.report, r.applied_at,
        b.id as batch_id, b.is_shadow, b.created_at as batch_at,
        coalesce(single.actor, b.created_by) as ordered_by,
        coalesce(single.details ->> 'reason', b.reason) as reason,
        coalesce((single.details ->> 'patched')::boolean, b.patch is not null) as is_patched,
        coalesce(events.queued_at, single.at, b.created_at) as started_at,
        case when g.generation = (select min(generation) from judge_requests where submission_id = {id}) then
            lead(coalesce(single.details ->> 'verdict_before', b.verdict_before)) over (order by g.generation)
        end as noted_verdict,
        case when g.generation = 1 then
            lead(coalesce((single.details ->> 'score_before')::numeric, b.score_before)) over (order by g.generation)
        end as noted_score
    from (
        select generation from judge_requests where submission_id = {id}
        union
        select generation from submissions where id = {id}
        order by generation desc
        limit 100
    ) g
    left join lateral (
        select * from judge_requests where submission_id = {id} and generation = g.generation offset 0
    ) q on true
    cross join lateral (
        select
            min(occurred_at) filter (where cause = 'rejudge') as queued_at,
            min(payload ->> 'verdict') filter (where event_type = 'SubmissionJudged') as event_verdict,
            min((payload ->> 'score')::numeric) as event_score,
            bool_or(event_type = 'SubmissionCancelled' and payload ->> 'change' is null) as is_cancelled
        from outbox_events
        where aggregate_id = {id} and generation = g.generation
    ) events
    left join lateral (
        select applied_at, case when octet_length(body) <= 1048576 then report end as report
        from results
        where submission_id = {id} and generation = g.generation and disposition = 'applied'
        order by applied_at desc
        limit 1
    ) r on true
    left join lateral (
        select actor, details, at
        from (select * from operator_actions where target = {id}::text offset 0) a
        where action = 'submission.rejudge' and details ->> 'generation' = g.generation::text
        limit 1
    ) single on true
    -- An item also has a generation that its batch only compared, or for which it skipped the submission.
    left join lateral (
        select b.*, i.verdict_before, i.score_before
        from (select * from rejudge_items where submission_id = {id} offset 0) i
        join rejudge_batches b on b.id = i.batch_id
        where i.generation = g.generation and g.generation > 1 and single.at is null
            and (i.state = 'applied' or not b.is_shadow)
        order by i.state = 'overtaken', b.created_at desc
        limit 1
    ) b on true
)

select json_build_object(
    'generation', j.generation,
    'state', case
        when j.generation = s.generation then s.state
        when coalesce(j.event_verdict, j.noted_verdict) is not null or j.applied_at is not null then 'judged'
        when j.is_cancelled then 'cancelled'
        when not j.is_cancelled then 'overtaken'
    end,
    'verdict', case when j.generation = s.verdict_generation then s.verdict else coalesce(j.event_verdict, j.noted_verdict) end,
    'score', case when j.generation = s.verdict_generation then s.score else coalesce(j.event_score, j.noted_score) end,
    'is_current', j.generation is not distinct from s.verdict_generation,
    'started_at', case when j.generation = 1 then s.created_at else j.started_at end,
    'judged_at', case when j.generation = s.verdict_generation then s.judged_at else j.applied_at end,
    'cases', array(select coalesce(left(one ->> 'kind', 64), '') from jsonb_path_query(j.report, '$.result.cases[*]') one),
    'time_limit_ms', case
        when jsonb_typeof(j.report -> 'time_limit_ms') = 'number' then j.report -> 'time_limit_ms'
    end,
    'request', j.body,
    'version', (
        select json_build_object('id', id, 'number', number, 'definition', definition)
        from problem_versions
        where id = j.problem_version
    ),
    'is_patched', j.is_patched,
    'patch_parts', array(
        select key
        from jsonb_each_text(j.decided_at)
        where key <> 'rejudge' and value::timestamptz = coalesce(j.batch_at, (j.decided_at ->> 'rejudge')::timestamptz)
            and j.is_patched
        order by key
    ),
    'ordered_by', j.ordered_by,
    'reason', j.reason,
    'batch_id', j.batch_id,
    'applied_by', (
        select actor
        from (select * from operator_actions where target = j.batch_id::text and j.is_shadow offset 0) a
        where action = 'rejudge_batch.apply' and outcome = 'done'
        order by id desc
        limit 1
    )
)::text
from submissions s, judging j
where s.id = {id} and s.tenant in ({tenant}, {shadows_tenant})
order by j.generation
