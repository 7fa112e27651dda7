-- Ends all leases on events, and raises their fence and replay number. Rows that are locked, because they are being
-- marked as published, are skipped. Returns the number of skipped rows.

with leased as (
    select event_id
    from outbox_events
    where destination = 'events'
        and published_at is null
        and superseded_at is null
        and quarantined_at is null
        and claim_until is not null
),

free as materialized (
    select o.event_id
    from outbox_events o
    join leased using (event_id)
    where o.published_at is null and o.claim_until is not null
    for update of o skip locked
),

ended as (
    update outbox_events o
    set
        claim_fence = claim_fence + 1,
        replay = replay + 1,
        claimed_by = null,
        claim_until = null
    from free
    where o.event_id = free.event_id
    returning o.event_id
)

select (select count(*) from leased) - (select count(*) from ended)
