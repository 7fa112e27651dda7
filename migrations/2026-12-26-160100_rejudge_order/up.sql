-- When the rejudges up to this generation were ordered, so that an older batch does not overwrite a newer decision. The field
-- `rejudge` has the time of the newest one. Each part of the request that a patch has replaced has a field of its own.
alter table judge_requests add column decided_at jsonb;
