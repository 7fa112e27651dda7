-- Makes the submissions due that wait because the judge did not take them, which is stored as the cause `door`.

update outbox_events
set available_at = clock_timestamp()
where event_id = any(array(
    select event_id
    from outbox_events
    where cause = 'door'
        and published_at is null
        and superseded_at is null
        and quarantined_at is null
        and available_at > clock_timestamp()
    for update skip locked
))
