delete from outbox_events where aggregate_id in (select submission_id from erased_submissions);
drop table erased_submissions;
