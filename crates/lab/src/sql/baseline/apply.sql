-- Applies the verdict `accepted` to each submission: inbox, attempt, result, submission, event and counters.
--
-- `finish`: body of the finish

with item as (
    select *
    from unnest({submissions}::uuid[], {judge_ids}::uuid[], {events}::uuid[], {users}::text[], {problems}::text[])
        as item (id, judge_id, event_id, user_id, problem_id)
),

inbox as (
    insert into processed_events (consumer_name, event_id)
    select 'judge-relay', judge_id
    from item
),

ended as (
    update judge_attempts
    set
        state = 'finished',
        finished_at = clock_timestamp(),
        finish_hash = sha256({finish})
    where judge_id = any({judge_ids})
),

kept as (
    insert into results (
        id, judge_id, submission_id, generation, disposition, body, report, via, received_at
    )
    select
        gen_random_uuid(), judge_id, id, 1, 'applied', {finish},
        convert_from({finish}, 'UTF8')::jsonb,
        'callback', clock_timestamp()
    from item
),

judged as (
    update submissions s
    set
        state = 'judged',
        verdict = 'accepted',
        counted_verdict = 'accepted',
        verdict_generation = 1,
        verdict_judge_id = item.judge_id,
        time_max_ms = 15,
        time_total_ms = 30,
        memory_max_bytes = 3518464,
        judged_at = clock_timestamp(),
        updated_at = clock_timestamp(),
        last_sequence = 2
    from item
    where s.id = item.id
),

events as (
    insert into outbox_events (
        event_id, aggregate_id, aggregate_sequence, generation, destination, event_type, cause, payload
    )
    select
        event_id, id, 2, 1, {destination}, 'SubmissionJudged', 'verdict',
        jsonb_build_object(
            'tenant', {tenant},
            'submission_id', id,
            'user_id', user_id,
            'problem_id', problem_id,
            'generation', 1,
            'sequence', 2,
            'verdict', 'accepted',
            'time_max_ms', 15
        )
    from item
),

firsts as (
    insert into first_accepts as f (tenant, scope_kind, scope_id, user_id, problem_id, accepted_count)
    select {tenant}, 'all', '', user_id, problem_id, count(*)
    from item
    group by 4, 5
    order by 4, 5
    on conflict (tenant, scope_kind, scope_id, user_id, problem_id) do update
    set accepted_count = f.accepted_count + excluded.accepted_count
    returning f.user_id, (f.xmax = 0)::int as is_new
),

solved as (
    select user_id, sum(is_new) as accepts
    from firsts
    group by 1
),

users as (
    insert into user_stats as u (tenant, user_id, submits, accepts)
    select {tenant}, item.user_id, count(*), max(solved.accepts)
    from item
    join solved using (user_id)
    group by 2
    order by 2
    on conflict (tenant, user_id) do update
    set
        submits = u.submits + excluded.submits,
        accepts = u.accepts + excluded.accepts
)

insert into problem_stats as p (tenant, problem_id, submits, accepts)
select {tenant}, problem_id, count(*), count(*)
from item
group by 2
order by 2
on conflict (tenant, problem_id) do update
set
    submits = p.submits + excluded.submits,
    accepts = p.accepts + excluded.accepts
