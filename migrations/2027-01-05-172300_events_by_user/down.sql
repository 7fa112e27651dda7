drop index event_log_by_user;
