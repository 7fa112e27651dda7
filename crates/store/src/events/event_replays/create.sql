-- Creates a replay unless its idempotency key exists. The time range ends now at the latest; otherwise the replay would
-- keep selecting the events that it has just sent.
--
-- `selection`: the selection as requested
-- `from`: earliest publication time, or null
-- `to`: end of the time range (exclusive), or null
-- `body_hash`: hash of the content, or null

insert into event_replays (
    id, tenant, reason, created_by, selection, problem_id, from_at, until_at, idempotency_key, body_hash
)
values (
    {id}, {tenant}, {reason}, {created_by}, {selection}, {problem_id}, coalesce({from}::timestamptz, '-infinity'),
    least(coalesce({to}::timestamptz, 'infinity'), clock_timestamp()),
    {idempotency_key}, {body_hash}
)
on conflict (tenant, idempotency_key) do nothing
