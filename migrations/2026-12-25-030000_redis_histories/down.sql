alter table stream_marks drop column history_seen_at, drop column replaced_histories;
