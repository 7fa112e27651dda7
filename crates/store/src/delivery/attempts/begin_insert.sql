-- Inserts attempts and moves their locked submissions to `judging`. A rescue counts against its own budget.
--
-- Unless `must_be_durable`, the commit doesn't wait for the disk. If a crash of PostgreSQL loses an attempt, its result
-- recreates the row. If the stream entry is lost too, the submission is judged again.
--
-- `total_ms`: deadlines in ms from now
-- `running_ms`: deadlines in ms from the time that a judger starts

with attempt as (
    select
        unnest({judge_ids}::uuid[]) as judge_id, unnest({submissions}::uuid[]) as submission_id,
        unnest({generations}::int[]) as generation, unnest({event_ids}::uuid[]) as event_id,
        unnest({stream_ids}::text[]) as stream_id, unnest({are_rescues}::bool[]) as is_rescue,
        unnest({total_ms}::bigint[]) as deadline_ms, unnest({running_ms}::int[]) as running_ms
),

inserted as (
    insert into judge_attempts (
        judge_id, submission_id, generation, event_id, stream_id, is_rescue, instance_id, deadline_at,
        running_limit_ms
    )
    select
        judge_id, submission_id, generation, event_id, stream_id, is_rescue, {instance},
        clock_timestamp() + deadline_ms * interval '1 ms',
        running_ms
    from attempt
)

update submissions s
set
    state = 'judging',
    updated_at = clock_timestamp(),
    attempts_used = attempts_used + case when attempt.is_rescue then 0 else 1 end,
    rescues_used = rescues_used + case when attempt.is_rescue then 1 else 0 end
from attempt
where s.id = any({submissions})
    and s.id = attempt.submission_id
    and ({must_be_durable} or (select set_config('synchronous_commit', 'off', true)) is not null)
