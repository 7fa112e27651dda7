-- Kind, tenant, name, unread events and the age of the oldest, for each consumer of the event log.
-- event_log/read.sql explains the form of the range.
select 'reader', r.tenant, r.name, unread.events,
       greatest(extract(epoch from clock_timestamp() - (select logged_at from event_log where position = unread.oldest)), 0)::float8
from feed_readers r cross join lateral (
    select count(*) as events, min(position) as oldest
    from (select e.position from event_log e
          where (e.tenant, e.position) > (r.tenant, greatest(r.position, (select position from event_log_start)))
            and e.tenant <= r.tenant
          order by e.tenant, e.position limit 10000) counted
) unread
union all
select 'webhook', e.tenant, e.name, lag.events, lag.seconds from webhook_endpoints e, webhook_lag(e) lag where e.deleted_at is null
