-- Inserts submissions with their requests and intents.
--
-- $1: tenant
-- $2: submission ids
-- $3: event ids of the intents
-- $4: user ids
-- $5: problem ids
-- $6: request text
-- $7: destination

with item as (
    select *
    from unnest($2::uuid[], $3::uuid[], $4::text[], $5::text[]) as item (id, event_id, user_id, problem_id)
),

added as (
    insert into submissions (id, tenant, idempotency_key, body_hash, user_id, problem_id, lane)
    select id, $1, id::text, sha256(convert_to(id::text, 'UTF8')), user_id, problem_id, 'default'
    from item
),

requests as (
    insert into judge_requests (submission_id, generation, body, case_count, cpu_time_ms, compile_time_ms)
    select id, 1, $6, 2, 1000, 10000
    from item
)

insert into outbox_events (event_id, aggregate_id, aggregate_sequence, generation, destination, event_type, cause)
select event_id, id, 1, 1, $7, 'JudgeRequested', 'submit'
from item
