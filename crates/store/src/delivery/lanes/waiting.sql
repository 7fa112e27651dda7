-- Subquery of the lanes' report and the reconciliation counts: one row for each pending submission that has a row in
-- `intent`, with that row's destination and `due_at`.
--
-- Nearly all intents of a large backlog are new, and only the others need a lookup. That is no join: with statistics
-- from a time when nothing was pending, the planner would start a join by reading all submissions.

select destination, due_at from intent where is_new
union all
select min(destination), max(due_at)
from intent
where not is_new
    and (select s.state = 'pending' and s.generation = intent.generation from submissions s where s.id = aggregate_id)
group by aggregate_id
