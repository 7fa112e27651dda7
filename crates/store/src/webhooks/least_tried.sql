-- Among the newest heads of endpoint $1, the one with the fewest requests. $2: it must have none.
select to_jsonb(d) - 'history' from (
    select * from webhook_deliveries
    where endpoint_id = $1 and due_at is not null and position > (select position from event_log_start)
    order by position desc limit 1000
) d
where not $2 or requests = 0
order by requests, position desc limit 1
