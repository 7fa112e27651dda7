drop function queue_for_archive cascade;
drop table archive_switch, archive_queue, restored_events;
