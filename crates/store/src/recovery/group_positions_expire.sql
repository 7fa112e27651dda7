-- Cuts off the part of each lost period that's too old to resend, and records it if it contained events.
--
-- `kept_ms`: the age up to which events are resent
-- `stored_ms`: the age beyond which the outbox may no longer show that there were events, or null
-- `has_old_events`: whether the stream has kept its oldest events, so that nothing is recorded

with expired as materialized (
    select name, is_behind, lost_from, least(lost_until, reach.start) as until
    from consumer_groups, (select clock_timestamp() - {kept_ms} * interval '1 ms') as reach (start)
    where lost_from < reach.start
    order by name
    for update of consumer_groups
),

cut as (
    update consumer_groups g
    set lost_from = nullif(expired.until, g.lost_until)
    from expired
    where g.stream = 'events' and g.name = expired.name
)

insert into missed_events as m (stream, group_name, missed_from, missed_until)
select 'events', name, lost_from, until
from expired
where not {has_old_events} and (
    is_behind and lost_from < clock_timestamp() - {stored_ms} * interval '1 ms' or exists (
        select from outbox_events where destination = 'events' and published_at >= lost_from and published_at < until
    )
)
on conflict (stream, group_name) do update
set
    id = excluded.id,
    missed_from = least(m.missed_from, excluded.missed_from),
    missed_until = greatest(m.missed_until, excluded.missed_until)
