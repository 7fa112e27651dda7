-- Adds the matches as items of a rejudge batch, unless it has them already. Submissions that are newer than the batch
-- are left out. So are cancelled ones, unless the selection names them.

insert into rejudge_items (batch_id, submission_id, verdict_before, score_before)
select {batch}, s.id, s.verdict, s.score
from (
    {matching}
) s
where (s.state <> 'cancelled' or {with_cancelled})
    -- `is true` keeps the planner from reading the whole index of times in every step.
    and (s.created_at <= (select created_at from rejudge_batches where id = {batch})) is true
on conflict do nothing
