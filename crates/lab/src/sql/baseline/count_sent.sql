-- Checks the stage `Sent`. Each row has a label, the number found, and the number expected per submission.

with s as (
    select id, state
    from submissions
    where tenant = {tenant}
),

a as (
    select a.state
    from judge_attempts a
    join s on s.id = a.submission_id
)

select 'submissions', count(*), 1::bigint
from s
union all
select 'submissions in judging', count(*), 1
from s
where state = 'judging'
union all
select 'attempts', count(*), 1
from a
union all
select 'accepted attempts', count(*), 1
from a
where state = 'accepted'
union all
select 'intents', count(*), 1
from outbox_events o
join s on s.id = o.aggregate_id
