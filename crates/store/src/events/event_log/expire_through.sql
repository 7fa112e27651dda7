-- Moves the start of the log from `start` to `position`, but not past an event that a webhook endpoint has yet to copy.
-- An event that has a delivery stays in the table until webhooks/delete_events.sql deletes it. Returns how many expired.
-- Own events that were still waiting for their stream are counted in `missed_events`.
-- read.sql explains the form of the tenant's range.
with last as (
    select position, id, logged_at from event_log
    where position > {start} and position <= least({position}, (
        select min(uncopied.position) - 1
        from webhook_endpoints e, lateral (
            select l.position from event_log l
            where (l.tenant, l.position) > (e.tenant, greatest(e.position, {start})) and l.tenant <= e.tenant
            order by l.tenant, l.position limit 1
        ) uncopied
        where e.deleted_at is null
    ))
    order by position desc limit 1
), deleted as (
    delete from event_log l
    where l.position > {start} and l.position <= (select position from last)
      and not exists (select from webhook_deliveries d where d.event_id = l.id and d.position = l.position offset 0)
), missed as (
    insert into missed_events as m (stream, group_name, missed_from, missed_until, events)
    select 'own-events', '', min(l.occurred_at), max(l.logged_at), count(*)
    from event_log l
    where l.aggregatetype <> 'submission' and l.position > {start} and l.position <= (select position from last)
      and l.position > (select copied_through from stream_marks where destination = 'own-events')
    having count(*) > 0
    on conflict (stream, group_name) do update
    set id = excluded.id, missed_from = least(m.missed_from, excluded.missed_from),
        missed_until = excluded.missed_until, events = m.events + excluded.events
), moved as (
    update event_log_start set position = last.position, id = last.id, logged_at = last.logged_at from last
)
select coalesce((select position - {start} from last), 0)
