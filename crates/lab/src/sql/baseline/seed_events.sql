-- Inserts judged submissions, each with an unpublished event.

with item as (
    select *, {tenant} || '-user-' || n % 500 as user_id, 'problem-' || n % 100 as problem_id
    from unnest({submissions}::uuid[], {event_ids}::uuid[]) with ordinality as item (id, event_id, n)
),

added as (
    insert into submissions (
        id, tenant, idempotency_key, user_id, problem_id, lane, state, verdict_generation, verdict,
        counted_verdict, judged_at, last_sequence
    )
    select
        id, {tenant}, id::text,
        user_id, problem_id, 'default', 'judged', 1, 'accepted', 'accepted', clock_timestamp(), 2
    from item
)

insert into outbox_events (
    event_id, aggregate_id, aggregate_sequence, generation, destination, event_type, schema_version, cause, payload
)
select
    event_id, id, 2, 1, {destination}, 'SubmissionJudged', {schema_version}, 'verdict',
    jsonb_build_object(
        'tenant', {tenant},
        'submission_id', id,
        'external_id', null,
        'user_id', user_id,
        'problem_id', problem_id,
        'contest_id', null,
        'course_id', null,
        'generation', 1,
        'sequence', 2,
        'verdict', 'accepted',
        'time_max_ms', 15,
        'time_total_ms', 30,
        'memory_max_bytes', 3518464
    )
from item
