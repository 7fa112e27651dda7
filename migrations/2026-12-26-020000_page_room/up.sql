-- A batch updates all rows of a page at once, and each row grows. With this much room the new versions fit beside the old ones, so
-- the updates touch no index. It holds for rows that are inserted from now on, and blocks no reader or writer.
alter table submissions set (fillfactor = 42);
alter table judge_attempts set (fillfactor = 42);
alter table outbox_events set (fillfactor = 45);
