drop table controller_reports, withdrawn_jobs;
alter table judge_attempts drop column overtaken_at, drop column refunded_at;
alter table controller_state drop column state, drop column model, drop column started_until;
