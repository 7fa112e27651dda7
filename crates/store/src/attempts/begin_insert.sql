-- Inserts attempts and moves their locked submissions to `judging`. A rescue counts against its own budget.
--
-- Placeholder `commit_setting` is always true, and may turn `synchronous_commit` off.
--
-- $1: judge ids
-- $2: submission ids
-- $3: generations
-- $4: event ids of the intents
-- $5: stream entry ids
-- $6: whether each is a rescue
-- $7: deadlines in ms from now
-- $8: deadlines in ms from the time that a judger starts
-- $9: this replica

with attempt as (
    select *
    from unnest($1::uuid[], $2::uuid[], $3::int[], $4::uuid[], $5::text[], $6::bool[], $7::bigint[], $8::int[])
        as attempt (judge_id, submission_id, generation, event_id, stream_id, is_rescue, deadline_ms, running_ms)
),

inserted as (
    insert into judge_attempts (
        judge_id, submission_id, generation, event_id, stream_id, is_rescue, instance_id, deadline_at,
        running_limit_ms
    )
    select
        judge_id, submission_id, generation, event_id, stream_id, is_rescue, $9,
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
where s.id = any($2)
    and s.id = attempt.submission_id
    and {commit_setting}
