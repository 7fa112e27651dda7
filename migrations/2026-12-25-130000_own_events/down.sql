drop function replay_own_events, forward_own_events, own_events_lock, write_own_event, read_own_payload, own_payload_problem,
    publish(text, text, text, text, text, bigint, text), publish(text, text, text, anycompatible, text, bigint, text),
    publish(text, anyelement, text, anycompatible, text, bigint, text);
alter table event_replay_items drop column is_own;
alter table event_replays drop column is_selecting_own, drop column own_cursor_at, drop column own_cursor_id;
drop index event_log_own;
drop table own_events, own_aggregates;
