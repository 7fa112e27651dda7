alter table submissions set (fillfactor = 60);
alter table judge_attempts set (fillfactor = 60);
alter table outbox_events set (fillfactor = 50);
