-- Queues the imported submissions whose source was added or replaced after they were indexed, so that the search index
-- learns their language. No count changes.

insert into submission_changes (tenant, day, contest_id, state, verdict, delta, submission_ids)
select tenant, 'epoch', '', '', '', 0, array_agg(submission_id)
from (
    select indexed.tenant, submission_id, row_number() over () / 250 as chunk
    from imported_submissions
    join submission_search indexed using (tenant, submission_id)
    join judge_requests r using (submission_id)
    where r.generation = 1 and indexed.language is distinct from request_language(r.body)
) stale
group by chunk, tenant;
