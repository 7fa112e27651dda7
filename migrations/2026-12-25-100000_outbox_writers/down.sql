drop trigger outbox_events_requeued on outbox_events;
drop function note_outbox_writer;
alter table outbox_events drop column written_by;
