-- Returns whether the submission that was published last in a lane still waits for its attempt.

select exists (
    select
    from (
        select aggregate_id, aggregate_sequence
        from outbox_events
        where destination = 'judge:' || {lane} and published_at is not null
        order by published_at desc
        limit 1
    ) intent
    where (select state = 'pending' and last_sequence = aggregate_sequence from submissions where id = aggregate_id)
)
