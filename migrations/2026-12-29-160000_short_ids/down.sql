drop index submissions_by_short_id;
