-- Replaces the payload of a quarantined row and makes the row due. The old payload is kept in `outbox_repairs`.
--
-- $1: event id
-- $2: id of the repair
-- $3: operator
-- $4: reason, or null
-- $5: new payload

with kept as (
    insert into outbox_repairs (id, event_id, repaired_by, reason, payload_before, payload_after)
    select $2, event_id, $3, $4, payload, $5
    from outbox_events
    where event_id = $1
)

update outbox_events
set
    payload = $5,
    quarantined_at = null,
    last_error = null,
    claim_fence = claim_fence + 1,
    claimed_by = null,
    claim_until = null,
    -- An earlier time stays due if the clock is set back.
    available_at = least(available_at, clock_timestamp())
where event_id = $1
