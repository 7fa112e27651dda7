-- Reads a run with its report, or with the dead letter that says why it failed, for `RunRow`.
--
-- $1: id of the run
-- $2: tenant of the runs

select
    s.state, s.verdict, s.created_at, s.updated_at,
    (select report from results where submission_id = $1 and disposition = 'applied' limit 1),
    d.cause_class, d.summary, d.message
from (select * from submissions where id = $1 offset 0) s
left join (
    select cause_class, summary, message from dead_letters where submission_id = $1 order by created_at desc limit 1
) d on true
where s.tenant = $2
