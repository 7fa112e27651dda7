-- Gives deferred intents their user's tag again, and makes them due. Their ids keep their positions.

update outbox_events o
set
    fair_tag = (select user_tag(tenant, user_id) from submissions where id = o.aggregate_id),
    available_at = clock_timestamp()
where event_id = any(array(
    select event_id
    from outbox_events
    where event_id = any(array({intents}))
        -- A time in the future is from before the clock was set back.
        and occurred_at not between {seen_at} and clock_timestamp()
    for update skip locked
))
