-- Returns whether a submission waits to be sent again after the judge did not take it, which is stored as the cause
-- `door`. A larger backlog than 10,000 is not searched further.

select exists (
    select
    from (
        select cause
        from outbox_events
        where published_at is null and superseded_at is null and quarantined_at is null
        limit 10000
    ) waiting
    where cause = 'door'
)
