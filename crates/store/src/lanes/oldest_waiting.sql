-- Returns the oldest submission that waits for its first verdict: id, tenant and time. It has an intent in the outbox
-- or in a stream, or a live attempt. The lane `rejudge` and shadows are left out, because they are meant to wait.
--
-- The inner orders and limits keep the planner on the indexes.
--
-- $1: maximum number of intents that are read at the head of each queue

with lane as (
    select 'judge:' || l.name as destination, coalesce(m.settled_until, '-infinity') as settled_until
    from lanes l
    left join stream_marks m on m.destination = 'judge:' || l.name
    where l.name <> 'rejudge'
),

candidate as (
    select due.aggregate_id as id
    from lane
    cross join lateral (
        select o.aggregate_id
        from outbox_events o
        where o.destination = lane.destination
            and o.published_at is null
            and o.superseded_at is null
            and o.quarantined_at is null
        order by o.fair_tag
        limit $1
    ) due
    union
    select sent.aggregate_id
    from lane
    cross join lateral (
        select o.aggregate_id
        from outbox_events o
        where o.destination = lane.destination
            and o.published_at is not null
            and o.published_at >= lane.settled_until
        order by o.published_at
        limit $1
    ) sent
    union
    select submission_id from judge_attempts where finished_at is null
)

select s.id, s.tenant, s.created_at
from candidate
cross join lateral (select * from submissions where id = candidate.id offset 0) s
where s.state in ('pending', 'judging')
    and s.verdict is null
    and s.lane <> 'rejudge'
    and not starts_with(s.tenant, '~shadow:')
order by s.created_at
limit 1
