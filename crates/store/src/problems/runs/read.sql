-- Reads a run with its report, or with the dead letter that says why it failed, for `RunRow`.
--
-- `tenant`: tenant of the runs

select
    s.state, s.verdict, s.created_at, s.updated_at,
    (select report from results where submission_id = {id} and disposition = 'applied' limit 1) as report,
    (
        select report -> 'checker_failure'
        from results
        where submission_id = {id} and s.state not in ('pending', 'judging')
        order by disposition = 'applied' desc, received_at desc
        limit 1
    ) as checker_failure,
    d.cause_class, d.summary, d.message
from (select * from submissions where id = {id} offset 0) s
left join (
    select cause_class, summary, message from dead_letters where submission_id = {id} order by created_at desc limit 1
) d on true
where s.tenant = {tenant}
