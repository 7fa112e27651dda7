drop function queue_submission_ids, queue_submission_deltas, request_language cascade;
drop table submission_changes, submission_counts, submission_search;
