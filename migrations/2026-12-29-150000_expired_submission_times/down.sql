drop table expired_submission_times;
