alter table webhook_endpoints
    drop constraint webhook_endpoints_disabled_reason_check,
    add constraint webhook_endpoints_disabled_reason_check check (disabled_reason in ('manual', 'gone', 'failing'));

create or replace function webhook_lag(e webhook_endpoints)
returns table (events bigint, seconds float8) language sql as $$
    with unsent as (
        (select position from webhook_deliveries
         where endpoint_id = e.id and state = 'pending' and position > (select position from event_log_start)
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
