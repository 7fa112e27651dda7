-- Deletes the events at `positions` that are before the log's `start` and no longer have any delivery.
delete from event_log l
where l.position = any({positions}) and l.position <= {start}
  and not exists (select from webhook_deliveries d where d.event_id = l.id and d.position = l.position offset 0)
