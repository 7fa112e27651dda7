-- Creates a replay unless its idempotency key exists. The time range ends now at the latest; otherwise the replay would
-- keep selecting the events that it has just sent.
--
-- $1: replay id
-- $2: tenant
-- $3: reason, or null
-- $4: operator
-- $5: the selection as requested
-- $6: problem id, or null
-- $7: earliest publication time, or null
-- $8: end of the time range (exclusive), or null
-- $9: idempotency key, or null
-- $10: hash of the content, or null

insert into event_replays (
    id, tenant, reason, created_by, selection, problem_id, from_at, until_at, idempotency_key, body_hash
)
values (
    $1, $2, $3, $4, $5, $6, coalesce($7, '-infinity'),
    least(coalesce($8, 'infinity'), clock_timestamp()),
    $9, $10
)
on conflict (tenant, idempotency_key) do nothing
