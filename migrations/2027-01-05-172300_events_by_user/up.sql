-- An erasure finds events here by their user, or by their submission if they don't name a user. A repaired payload can
-- contain anything, so only the start of the ID is indexed.
create index concurrently if not exists event_log_by_user
on event_log ((left(coalesce(payload ->> 'user_id', aggregateid), 64)))
where aggregatetype = 'submission' and type <> 'SubmissionJudging';
