-- Inserts pending submissions with their requests and intents.
--
-- `due_in_ms`: ms until the intents are due

with item as (
    select
        n,
        user_tag({tenant}, 'user-' || n % 500) as fair_tag,
        ('01900000-0000-7000-8000-' || lpad(to_hex(n), 12, '0'))::uuid as id,
        ('01900000-0000-7001-8000-' || lpad(to_hex(n), 12, '0'))::uuid as event_id
    from generate_series({first_number}::bigint, {first_number} + {count} - 1) as n
),

added as (
    insert into submissions (id, tenant, idempotency_key, user_id, problem_id, lane)
    select id, {tenant}, 'made-' || n, 'user-' || n % 500, 'problem-' || n / 7 % 100, 'default'
    from item
),

requests as (
    insert into judge_requests (submission_id, generation, body, case_count, cpu_time_ms, compile_time_ms)
    select id, 1, {request}, 2, 1000, 10000
    from item
)

insert into outbox_events (
    event_id, aggregate_id, aggregate_sequence, generation, destination, event_type, cause, fair_tag, available_at
)
select
    event_id, id, 1, 1, 'judge:default', 'JudgeRequested', 'submit', fair_tag,
    clock_timestamp() + {due_in_ms} * interval '1 ms'
from item
