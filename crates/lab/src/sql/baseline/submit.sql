-- Inserts submissions with their requests and intents.

with item as (
    select *
    from unnest({submissions}::uuid[], {intents}::uuid[], {users}::text[], {problems}::text[])
        as item (id, event_id, user_id, problem_id)
),

added as (
    insert into submissions (id, tenant, idempotency_key, user_id, problem_id, lane)
    select id, {tenant}, id::text, user_id, problem_id, 'default'
    from item
),

requests as (
    insert into judge_requests (submission_id, generation, body, case_count, cpu_time_ms, compile_time_ms)
    select id, 1, {request}, 2, 1000, 10000
    from item
)

insert into outbox_events (event_id, aggregate_id, aggregate_sequence, generation, destination, event_type, cause)
select event_id, id, 1, 1, {destination}, 'JudgeRequested', 'submit'
from item
