-- Stores verdicts and writes their events.
--
-- `time_max_ms`: longest times of a case in ms
-- `memory_max_bytes`: peak memory in bytes
-- `details`: the `JudgedData` of each event, which also holds the scores

with verdict as (
    select
        unnest({submissions}::uuid[]) as id, unnest({generations}::int[]) as generation,
        unnest({verdicts}::text[]) as verdict, unnest({judge_ids}::uuid[]) as judge_id,
        unnest({time_max_ms}::bigint[]) as time_max_ms, unnest({time_total_ms}::bigint[]) as time_total_ms,
        unnest({memory_max_bytes}::bigint[]) as memory_max_bytes, unnest({event_ids}::uuid[]) as event_id,
        unnest({tenants}::text[]) as tenant, unnest({external_ids}::text[]) as external_id,
        unnest({sequences}::bigint[]) as sequence, unnest({details}::jsonb[]) as details,
        unnest({are_disqualified}::bool[]) as is_disqualified
),

judged as (
    update submissions s
    set
        state = 'judged',
        verdict = v.verdict,
        verdict_generation = v.generation,
        verdict_judge_id = v.judge_id,
        counted_verdict = v.verdict,
        time_max_ms = v.time_max_ms,
        time_total_ms = v.time_total_ms,
        memory_max_bytes = v.memory_max_bytes,
        score = trim_scale((v.details -> 'score')::numeric),
        max_score = trim_scale((v.details -> 'max_score')::numeric),
        group_scores = v.details -> 'groups',
        is_disqualified = v.is_disqualified,
        excluded_at = case when (v.details -> 'excluded')::bool then coalesce(s.excluded_at, clock_timestamp()) end,
        judged_at = clock_timestamp(),
        updated_at = clock_timestamp(),
        last_sequence = s.last_sequence + 1
    from verdict v
    where s.id = any({submissions}) and s.id = v.id
),

event as (
    select
        event_id, id, tenant, external_id, generation, sequence,
        'SubmissionJudged' as event_type,
        'verdict' as cause,
        details
    from verdict
)

{write_events}
