alter table hand_ins drop column cleared_version;
drop table grading_confirmations;
