-- Locks and returns the next submissions to delete. They count nowhere, their events are logged, and nothing is on its
-- way that would name an unknown submission. Replicas store such a result with its output, and raise an alert.
--
-- `retry_seconds`: how long the judge may take to retry a result callback

select s.id
from submissions s
where {is_erased}
    and (state = 'cancelled' or state = 'judged' and (excluded_at is not null or tenant <> {tenant}))
    and not exists (
        select
        from outbox_events o
        where o.aggregate_id = s.id
            and (
                -- An event that's only waiting for Redis doesn't count, because it can be held back for days.
                o.published_at is null and o.superseded_at is null
                    and (o.destination <> 'events' or o.quarantined_at is not null)
                -- The event log reads an event from the outbox.
                or o.event_id in (select unnest(outbox_ids) from event_log_queue)
                or o.event_id in (select event_id from event_log_held)
            )
        offset 0
    )
    and not exists (
        select from judge_attempts a join withdrawn_jobs using (judge_id) where a.submission_id = s.id offset 0
    )
    -- A judge retries a result if it missed the response, as when a replica crashes. And the job row of a cancelled
    -- submission may still be in its stream. So a replica must have been running for a while since the judging ended,
    -- unless that was long ago.
    and not exists (
        select
        from (
            select finished_at as ended_at, {retry_seconds}::int as seconds from judge_attempts where submission_id = s.id
            union all
            select applied_at, {retry_seconds} from results where submission_id = s.id
            union all
            select published_at, 10 from outbox_events where aggregate_id = s.id and destination <> 'events'
        ) judging
        where ended_at > clock_timestamp() - interval '10 minutes'
            and not exists (
                select from instances where heartbeat_at > greatest(started_at, ended_at) + seconds * interval '1 second'
            )
        offset 0
    )
limit {limit}
for update of s skip locked
