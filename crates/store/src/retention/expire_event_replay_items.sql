-- Deletes the items of expired replays.
--
-- $1: maximum number of rows
-- $2: retention in days

delete from event_replay_items
where ctid = any(array(
    select ctid
    from event_replay_items
    where replay_id = any(array(
        select id
        from event_replays
        where finished_at < (select clock_timestamp() - $2 * interval '1 day')
    ))
    limit $1
))
