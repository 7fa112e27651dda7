-- Marks intents as published, and inserts an accepted attempt for each submission.
--
-- $1: submission ids
-- $2: event ids of the intents
-- $3: judge ids

with item as (
    select *
    from unnest($1::uuid[], $2::uuid[], $3::uuid[]) as item (id, event_id, judge_id)
),

published as (
    update outbox_events
    set published_at = clock_timestamp(), stream_id = event_id::text
    where event_id = any($2)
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
where id = any($1)
