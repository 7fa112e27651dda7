-- Marks intents as published, and inserts an accepted attempt for each submission.

with item as (
    select *
    from unnest({submissions}::uuid[], {intents}::uuid[], {judge_ids}::uuid[]) as item (id, event_id, judge_id)
),

published as (
    update outbox_events
    set published_at = clock_timestamp(), stream_id = event_id::text
    where event_id = any({intents})
),

attempts as (
    insert into judge_attempts (
        judge_id, submission_id, generation, event_id, state, answered_at, http_status, deadline_at
    )
    select judge_id, id, 1, event_id, 'accepted', clock_timestamp(), 201, clock_timestamp() + interval '1 hour'
    from item
)

update submissions
set state = 'judging', attempts_used = 1, updated_at = clock_timestamp()
where id = any({submissions})
