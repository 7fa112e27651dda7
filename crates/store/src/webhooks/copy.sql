-- Makes deliveries for endpoint $1 from the next events of tenant $2 after position $3. $4: its event types.
-- Returns the new position, and the positions of the deliveries.
with events as (
    select position, id, aggregatetype, aggregateid, type from event_log
    where (tenant, position) > ($2, $3) and tenant <= $2 order by tenant, position limit 1000
), copied as (
    insert into webhook_deliveries (endpoint_id, position, event_id, aggregate_type, aggregate_id)
    select $1, position, id, aggregatetype, aggregateid from events
    where type = any($4) or ('*' = any($4) and type <> 'SubmissionJudging')
    returning position
)
select coalesce(max(position), $3), array(select position from copied) from events
