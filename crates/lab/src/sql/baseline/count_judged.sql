-- Checks the stage `Judged`. Each row has a label, the number found, and the number expected per submission.

with s as (
    select id, state
    from submissions
    where tenant = {tenant}
),

a as (
    select a.state
    from judge_attempts a
    join s on s.id = a.submission_id
),

r as (
    select r.disposition
    from results r
    join s on s.id = r.submission_id
),

o as (
    select o.cause, o.published_at
    from outbox_events o
    join s on s.id = o.aggregate_id
)

select 'submissions', count(*), 1::bigint
from s
union all
select 'verdicts', count(*), 1
from s
where state = 'judged'
union all
select 'attempts', count(*), 1
from a
union all
select 'finished attempts', count(*), 1
from a
where state = 'finished'
union all
select 'results', count(*), 1
from r
union all
select 'applied results', count(*), 1
from r
where disposition = 'applied'
union all
select 'outbox rows', count(*), 2
from o
union all
select 'published intents', count(published_at), 1
from o
where cause <> 'verdict'
union all
select 'published events', count(published_at), 1
from o
where cause = 'verdict'
union all
select 'submissions counted for users', coalesce(sum(submits), 0)::bigint, 1
from user_stats_now
where tenant = {tenant}
union all
select 'submissions counted for problems', coalesce(sum(submits), 0)::bigint, 1
from problem_stats_now
where tenant = {tenant}
