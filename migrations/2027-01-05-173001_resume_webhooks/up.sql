-- Resumes the deliveries and endpoints that earlier versions gave up on.
alter table webhook_deliveries validate constraint webhook_deliveries_state_check;

-- From now on, every delivery has its event. Retention may not have gotten to those that lost theirs.
with lost as (
    delete from webhook_deliveries where position <= (select position from event_log_start) returning endpoint_id, state
)
update webhook_endpoints e set expired = expired + counted.deliveries, next_step_at = clock_timestamp()
from (select endpoint_id, count(*) as deliveries from lost where state <> 'delivered' group by endpoint_id) counted
where e.id = counted.endpoint_id;

update webhook_deliveries set due_at = clock_timestamp()
where due_at is null and (endpoint_id, position) in (
    select endpoint_id, min(position) from webhook_deliveries where state = 'pending'
    group by endpoint_id, aggregate_type, aggregate_id
);

with parked as (
    update webhook_deliveries set parked_until = clock_timestamp() where state = 'parked' returning endpoint_id
)
update webhook_endpoints set next_step_at = clock_timestamp() where id in (select endpoint_id from parked);

-- Only a 410 or an administrator disables an endpoint.
update webhook_endpoints set disabled_reason = null, next_step_at = clock_timestamp() where disabled_reason = 'failing';

alter table webhook_endpoints
    drop constraint webhook_endpoints_disabled_reason_check,
    add constraint webhook_endpoints_disabled_reason_check check (disabled_reason in ('manual', 'gone'));

create or replace function webhook_lag(e webhook_endpoints)
returns table (events bigint, seconds float8) language sql as $$
    with unsent as (
        (select position from webhook_deliveries
         where endpoint_id = e.id and state = 'pending'
         order by position limit 10000)
        union all
        (select position from event_log
         where (tenant, position) > (e.tenant, e.position) and tenant <= e.tenant
           and (type = any(e.event_types) or ('*' = any(e.event_types) and type <> 'SubmissionJudging'))
         order by tenant, position limit 10000)
    )
    select least(count(*), 10000),
           coalesce((select extract(epoch from clock_timestamp() - logged_at)::float8 from event_log
                     where event_log.position = min(unsent.position)), 0)
    from unsent
$$;
