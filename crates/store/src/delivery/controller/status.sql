-- Returns the number of held intents (up to 100,000), the error of the last poll if that is recent, and when
-- PostgreSQL started.

select
    (
        select count(*)
        from (
            select 1
            from outbox_events
            where cause = 'streak'
                and published_at is null
                and superseded_at is null
                and quarantined_at is null
                and available_at > clock_timestamp()
            limit 100000
        ) held
    ),
    (
        select error
        from controller_reports
        where polled_at > clock_timestamp() - interval '1 minute'
    ),
    pg_postmaster_start_time()
