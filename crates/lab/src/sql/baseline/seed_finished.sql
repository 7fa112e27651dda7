-- Inserts judged submissions with their whole history.

with item as (
    select
        n,
        ('01800000-0000-7000-8000-' || lpad(to_hex(n), 12, '0'))::uuid as id,
        ('01800000-0000-7001-8000-' || lpad(to_hex(n), 12, '0'))::uuid as intent_id,
        ('01800000-0000-7002-8000-' || lpad(to_hex(n), 12, '0'))::uuid as event_id,
        ('01800000-0000-7003-8000-' || lpad(to_hex(n), 12, '0'))::uuid as judge_id
    from generate_series({first_number}::bigint, {first_number} + {count} - 1) as n
),

added as (
    insert into submissions (
        id, tenant, idempotency_key, user_id, problem_id, lane, state, verdict_generation,
        verdict_judge_id, verdict, counted_verdict, judged_at, last_sequence
    )
    select
        id, {tenant}, 'over-' || n, 'user-' || n % 500, 'problem-' || n / 7 % 100, 'default', 'judged',
        1, judge_id, 'accepted', 'accepted', clock_timestamp(), 2
    from item
),

requests as (
    insert into judge_requests (submission_id, generation, body, case_count, cpu_time_ms, compile_time_ms)
    select id, 1, '{{}}', 2, 1000, 10000
    from item
),

attempts as (
    insert into judge_attempts (judge_id, submission_id, generation, event_id, state, deadline_at, finished_at)
    select judge_id, id, 1, intent_id, 'finished', clock_timestamp(), clock_timestamp()
    from item
),

inbox as (
    insert into processed_events (consumer_name, event_id)
    select 'judge-relay', judge_id
    from item
),

kept as (
    insert into results (id, judge_id, submission_id, generation, disposition, body, via, received_at)
    select event_id, judge_id, id, 1, 'applied', '{{}}', 'callback', clock_timestamp()
    from item
)

insert into outbox_events (
    event_id, aggregate_id, aggregate_sequence, generation, destination, event_type, cause, published_at, stream_id
)
select intent_id, id, 1, 1, 'judge:default', 'JudgeRequested', 'submit', clock_timestamp(), '0-' || n
from item
union all
select event_id, id, 2, 1, 'events', 'SubmissionJudged', 'verdict', clock_timestamp() - interval '1 hour', '0-' || n
from item
