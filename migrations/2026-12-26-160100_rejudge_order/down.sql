alter table judge_requests drop column decided_at;
