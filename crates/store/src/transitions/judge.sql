-- Stores verdicts and writes their events. The events of hidden submissions, such as shadows, are superseded at once.
--
-- `time_max_ms`: longest times of a case in ms
-- `memory_max_bytes`: peak memory in bytes
-- `payloads`: payloads of the events, which also hold the scores

with verdict as (
    select *
    from unnest(
        {submissions}, {generations}, {verdicts}, {judge_ids}, {time_max_ms}, {time_total_ms}, {memory_max_bytes},
        {event_ids}, {payloads}
    ) as verdict (
        id, generation, verdict, judge_id, time_max_ms, time_total_ms, memory_max_bytes, event_id, payload
    )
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
        score = trim_scale((v.payload -> 'score')::numeric),
        max_score = trim_scale((v.payload -> 'max_score')::numeric),
        group_scores = v.payload -> 'groups',
        judged_at = clock_timestamp(),
        updated_at = clock_timestamp(),
        last_sequence = s.last_sequence + 1
    from verdict v
    where s.id = any({submissions}) and s.id = v.id
)

insert into outbox_events (
    event_id, aggregate_id, aggregate_sequence, generation, destination, event_type, cause, payload, superseded_at
)
select
    event_id, id,
    (payload ->> 'sequence')::bigint,
    generation, 'events', 'SubmissionJudged', 'verdict', payload,
    case when payload ->> 'tenant' like '~shadow:%' then clock_timestamp() end
from verdict
