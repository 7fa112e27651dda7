alter table imported_submissions drop column score_hash;
alter table submission_keys drop column old_score;
