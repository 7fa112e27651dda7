-- Ends the leases of rows that were not published. A row becomes due after a delay, or is quarantined if it is poison.
--
-- $1: event ids
-- $2: fences
-- $3: error messages
-- $4: whether each is poison
-- $5: delay in ms

update outbox_events o
set
    claimed_by = null,
    claim_until = null,
    last_error = r.error,
    available_at = case when r.poison then o.available_at else clock_timestamp() + $5 * interval '1 ms' end,
    quarantined_at = case when r.poison then clock_timestamp() end
from unnest($1::uuid[], $2::bigint[], $3::text[], $4::bool[]) as r (event_id, fence, error, poison)
-- `= any($1)` repeats the join condition, as in all updates from an array. Without it, a plan that was cached while the
-- table was small would scan the whole table.
where o.event_id = any($1)
    and o.event_id = r.event_id
    and o.claim_fence = r.fence
    and o.published_at is null
    and o.superseded_at is null
