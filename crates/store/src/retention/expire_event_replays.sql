-- Deletes expired replays that have no items left.
--
-- $1: maximum number of rows
-- $2: retention in days

delete from event_replays
where ctid = any(array(
    select ctid
    from event_replays
    where finished_at < (select clock_timestamp() - $2 * interval '1 day')
        and not exists (select 1 from event_replay_items i where i.replay_id = event_replays.id)
    limit $1
))
