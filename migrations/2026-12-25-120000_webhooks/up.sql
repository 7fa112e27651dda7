-- The lock on an endpoint's row also protects its deliveries. It is never held during a request.
create table webhook_endpoints (
    id              uuid primary key,
    tenant          text collate "C" not null,
    name            text collate "C" not null,
    url             text collate "C" not null,
    event_types     text[] collate "C" not null,    -- '*' is every type but SubmissionJudging
    details         boolean not null,
    secrets         jsonb not null,                 -- [{secret, expires_at}], the newest first
    position        bigint not null,                -- the event log is copied to webhook_deliveries up to here
    health          jsonb not null default '{}',    -- protocol::webhook::delivery::Health
    leases          jsonb not null default '[]',    -- the requests in flight, of all replicas
    next_step_at    timestamptz,                    -- null: nothing to do until the next event
    disabled_reason text collate "C" check (disabled_reason in ('manual', 'gone', 'failing')),
    last_attempt    jsonb,
    test_id         uuid,                           -- the latest test event; it is due while test_result is null
    test_result     jsonb,
    expired         bigint not null default 0,      -- deliveries that retention deleted while they were pending
    created_at      timestamptz not null default clock_timestamp(),
    deleted_at      timestamptz                     -- retention removes the row after its deliveries
) with (fillfactor = 20);

create unique index webhook_endpoints_name on webhook_endpoints (tenant, name) where deleted_at is null;

-- One row for each endpoint and event. It is kept as long as its event.
create table webhook_deliveries (
    endpoint_id    uuid not null references webhook_endpoints,
    position       bigint not null,
    event_id       uuid not null,
    aggregate_type text collate "C" not null,
    aggregate_id   text collate "C" not null,
    state          text collate "C" not null default 'pending' check (state in ('pending', 'delivered', 'parked')),
    due_at         timestamptz,                     -- set only on the first pending delivery of an aggregate, its head
    requests       integer not null default 0,
    attempts_used  integer not null default 0,      -- failures that count against this event
    successes_seen bigint,                          -- the endpoint's successes when the last request began
    history        jsonb not null default '[]',     -- the latest requests, the newest first
    primary key (endpoint_id, position),
    check (due_at is null or state = 'pending')
) with (autovacuum_vacuum_scale_factor = 0.02);

create index webhook_deliveries_heads on webhook_deliveries (endpoint_id, position) where due_at is not null;
create index webhook_deliveries_open on webhook_deliveries (endpoint_id, state, position) where state <> 'delivered';
create index webhook_deliveries_aggregate on webhook_deliveries (aggregate_id, endpoint_id, aggregate_type, state, position);
create index webhook_deliveries_event on webhook_deliveries (event_id);

-- The events that an endpoint still has to get, counted up to 10,000, and the age of the oldest.
create function webhook_lag(e webhook_endpoints) returns table (events bigint, seconds float8) language sql as $$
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
