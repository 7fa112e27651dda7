drop trigger outbox_events_queued on outbox_events;
drop function queue_outbox_events, append_event_log, event_needs_repair, event_log_position_before;
drop view event_log_head;
drop table event_log, event_log_start, event_log_queue, event_log_held, feed_readers;
