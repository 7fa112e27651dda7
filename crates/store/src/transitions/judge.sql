-- Stores verdicts and writes their events. The events of hidden submissions, such as shadows, are superseded at once.
--
-- $1: submission ids
-- $2: generations
-- $3: verdicts
-- $4: judge ids
-- $5: longest times of a case in ms
-- $6: total times in ms
-- $7: peak memory in bytes
-- $8: ids for the events
-- $9: payloads of the events, which also hold the scores

with verdict as (
    select *
    from unnest($1, $2, $3, $4, $5, $6, $7, $8, $9) as verdict (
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
    where s.id = any($1) and s.id = v.id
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
