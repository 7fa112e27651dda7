-- For each endpoint that gets events of a submission: the oldest pending delivery, or else the newest parked one, or
-- else the newest. An event that WebhookSender has not copied to the endpoint yet is pending. Like `webhook_lag`, this
-- looks at 10,000 of those.
with endpoints as (
    select id, name, event_types, position, disabled_reason from webhook_endpoints
    where tenant = {tenant} and deleted_at is null
), uncopied as materialized (
    select position, aggregatetype, aggregateid, type from event_log
    where (tenant, position) > ({tenant}, (select min(position) from endpoints)) and tenant <= {tenant}
    order by tenant, position limit 10000
), deliveries as (
    select d.endpoint_id, d.position, l.type, d.state, coalesce(d.due_at, d.parked_until) as due_at,
           d.history -> 0 as last_request
    from webhook_deliveries d, lateral (select type from event_log where position = d.position offset 0) l
    where d.aggregate_id = {submission} and d.aggregate_type = 'submission'
    union all
    select e.id, u.position, u.type, 'pending', null, null
    from uncopied u join endpoints e on u.position > e.position
    where u.aggregateid = {submission} and u.aggregatetype = 'submission'
      and (u.type = any(e.event_types) or ('*' = any(e.event_types) and u.type <> 'SubmissionJudging'))
)
select distinct on (e.name) jsonb_build_object(
    'endpoint', e.name, 'endpoint_is_disabled', e.disabled_reason is not null, 'event_type', d.type, 'state', d.state,
    'due_at', case when e.disabled_reason is null then d.due_at end, 'last_request', d.last_request)
from deliveries d join endpoints e on e.id = d.endpoint_id
order by e.name, case when d.state = 'pending' then d.position end nulls last, d.state = 'parked' desc, d.position desc
