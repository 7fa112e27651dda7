-- Locks dead letters for dismissal. The last column says whether the submission is parked because of the dead letter.
--
-- The caller has locked the submissions, so none can be parked or requeued concurrently.
--
-- $1: ids of the dead letters
-- $2: tenant
-- $3: whether to include dead letters without a known submission

select
    d.id, d.submission_id, d.cause_class, d.resolved_by,
    coalesce(s.state = 'parked' and coalesce(d.generation = s.generation, true), false)
from dead_letters d
left join submissions s on s.id = d.submission_id
where d.id = any($1) and (s.tenant = $2 or $3 and s.id is null)
order by d.id
for update of d
