-- Replaces the payload of a quarantined own event and makes it pending. `outbox_repairs` keeps the old payload.
--
-- $1: event id
-- $2: operator
-- $3: reason, or null
-- $4: new payload as text

with kept as (
    insert into outbox_repairs (id, event_id, repaired_by, reason, payload_before, payload_after)
    select new_id(), event_id, $2, $3, payload, $4::jsonb
    from own_events
    where event_id = $1
)

update own_events
set
    payload = $4::jsonb,
    payload_bytes = octet_length($4::jsonb::text),
    state = 'pending',
    changed_at = clock_timestamp(),
    last_error = null
where event_id = $1
