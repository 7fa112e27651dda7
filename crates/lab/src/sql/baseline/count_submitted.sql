-- Checks the stage `Submitted`. Each row has a label, the number found, and the number expected per submission.

with s as (
    select id, state
    from submissions
    where tenant = {tenant}
)

select 'submissions', count(*), 1::bigint
from s
union all
select 'pending submissions', count(*), 1
from s
where state = 'pending'
union all
select 'requests', count(*), 1
from judge_requests r
join s on s.id = r.submission_id
union all
select 'intents', count(*), 1
from outbox_events o
join s on s.id = o.aggregate_id
