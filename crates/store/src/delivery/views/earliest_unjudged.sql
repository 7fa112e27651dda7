-- For each problem and scope, the time of the earliest submission that waits for a verdict. States have no index, so
-- these are found through what holds them: an intent, a live attempt or a dead letter.

create or replace view earliest_unjudged as
with lane as (
    select 'judge:' || name as destination, coalesce(m.settled_until, '-infinity') as settled_until
    from lanes left join stream_marks m on m.destination = 'judge:' || name
)
select tenant, scope_kind, scope_id, problem_id, min(coalesce(backdated_to, created_at)) as submitted_at
from submissions
cross join lateral (
    values ('all' collate "C", ''), ('contest', contest_id), ('course', course_id)
) scope (scope_kind, scope_id)
where scope_id is not null and state in ('pending', 'judging', 'parked') and excluded_at is null and id = any(array(
    select aggregate_id from outbox_events
    -- Any number of events may be held back for a consumer group.
    where destination like 'judge:%' and published_at is null and superseded_at is null and quarantined_at is null
    union all
    select aggregate_id from outbox_events where quarantined_at is not null
    union all
    -- The order and a limit of unknown size keep PostgreSQL on the index: it expects the mark to leave a third of
    -- all rows.
    select aggregate_id from lane cross join lateral (
        select aggregate_id from outbox_events o
        where o.destination = lane.destination and o.published_at >= lane.settled_until
        order by o.published_at limit (select null::bigint)) published
    union all
    select submission_id from judge_attempts where finished_at is null
    union all
    select submission_id from dead_letters where resolved_at is null))
group by 1, 2, 3, 4;
