-- Returns the oldest submission that waits for its first verdict: id, tenant and time. It has an intent in the outbox,
-- in quarantine or in a stream, or a live attempt. The lane `rejudge` and shadows are left out, because they are
-- meant to wait.
--
-- The inner orders and limits keep the planner on the indexes.
--
-- `scanned_max`: maximum number of users, and of published intents, that are read in each lane, and of
-- quarantined rows

with recursive lane as (
    select 'judge:' || l.name as destination, coalesce(m.settled_until, '-infinity') as settled_until
    from lanes l
    left join stream_marks m on m.destination = 'judge:' || l.name
    where l.name <> 'rejudge'
),

-- The first waiting intent of each user.
first_intent (destination, fair_tag, id, number) as (
    select destination, -1::bigint, null::uuid, 0 from lane
    union all
    select previous.destination, next.fair_tag, next.aggregate_id, previous.number + 1
    from first_intent previous
    cross join lateral (
        select o.fair_tag, o.aggregate_id
        from outbox_events o
        where o.destination = previous.destination
            and o.fair_tag > previous.fair_tag
            and o.published_at is null
            and o.superseded_at is null
            and o.quarantined_at is null
        order by o.fair_tag, o.event_id
        limit 1
    ) next
    where previous.number < {scanned_max}
),

candidate as (
    select id from first_intent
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
        limit {scanned_max}
    ) sent
    union
    (
        select aggregate_id
        from outbox_events
        where quarantined_at is not null and published_at is null and superseded_at is null
        limit {scanned_max}
    )
    union
    select submission_id from judge_attempts where finished_at is null
)

select s.id, s.tenant, s.created_at
from candidate
cross join lateral (select * from submissions where id = candidate.id offset 0) s
where s.state in ('pending', 'judging')
    and s.verdict is null
    and s.lane <> 'rejudge'
    and not {is_hidden}
order by s.created_at
limit 1
