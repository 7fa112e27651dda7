-- Erases the events of submissions that are being deleted or are already gone.
--
-- The event log keeps all of them, blanked. Webhook deliveries read their events from there.
--
-- An entry in Redis can't be changed, so StreamEraser deletes the submissions' entries. A consumer that hasn't read them
-- yet must still learn of the cancellations and exclusions. These therefore stay in the outbox, blanked, and are sent
-- as new copies whenever Redis has room.

with logged as (
    update event_log
    set payload = {blanked}
    where position = any(array(
        select position
        from unnest({user_id}::text || {ids}::uuid[]::text[]) as wanted (id)
        cross join lateral (
            {logged_under_wanted_id}
        ) event
        -- The ids are converted and hashed once. Without `is true`, the planner could join them in a nested loop.
        where event.tenant = {tenant} and (event.aggregateid in (select unnest({ids}::uuid[])::text)) is true
    ))
),

resent as (
    update outbox_events
    set
        payload = {blanked},
        published_at = null,
        stream_id = null,
        claim_fence = claim_fence + 1,
        replay = replay + 1
    where aggregate_id = any({ids}) and event_type = 'SubmissionCancelled' and superseded_at is null
    returning event_id, destination, claim_until
),

deleted as (
    delete from outbox_events
    where aggregate_id = any({ids}) and not (event_type = 'SubmissionCancelled' and superseded_at is null)
    returning event_id, destination, claim_until
),

outbox as (
    select * from resent
    union all
    select * from deleted
),

repairs as (
    delete from outbox_repairs where event_id = any(array(select event_id from outbox))
)

-- A replica that holds a lease may append the old payload until the lease ends.
insert into erased_submissions (submission_id, tenant, due_at)
select
    unnest({ids}::uuid[]),
    {tenant},
    (select coalesce(max(claim_until), '-infinity') from outbox where destination = 'events')
on conflict (submission_id) do update set erased_at = excluded.erased_at, due_at = excluded.due_at
