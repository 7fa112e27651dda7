-- Leases those of the chosen rows that are still due, and returns them in any order.
--
-- `owner`: the replica that gets the leases

update outbox_events o
set
    claimed_by = {owner},
    claimed_at = clock_timestamp(),
    claim_until = clock_timestamp() + {lease_ms} * interval '1 ms',
    claim_fence = claim_fence + 1,
    attempt_count = attempt_count + 1
-- `any(array(...))` keeps a generic plan from joining the whole table.
where o.event_id = any(array(
    select e.event_id
    from outbox_events e
    where e.event_id = any({ids})
        -- `coalesce` keeps the planner from scanning a partial index instead.
        and coalesce(e.published_at, e.superseded_at, e.quarantined_at) is null
        and (
            {is_due}
        )
    for update skip locked
))
    -- The commit does not wait for the disk. If a crash loses the lease, the row is appended again and
    -- deduplicated.
    and (select set_config('synchronous_commit', 'off', true)) is not null
returning
    o.event_id, o.claim_fence as fence, o.aggregate_id, o.aggregate_sequence, o.generation, o.destination,
    o.event_type, o.schema_version, o.cause, o.payload,
    (extract(epoch from o.occurred_at) * 1000)::bigint as occurred_ms,
    o.replay, o.fair_tag,
    -- A subquery here still sees the old row.
    o.claim_fence > 1
        and (select claim_until is not null from outbox_events where event_id = o.event_id) as had_expired
