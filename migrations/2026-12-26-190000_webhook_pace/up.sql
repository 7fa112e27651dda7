alter table webhook_endpoints
    add concurrency_max integer check (concurrency_max >= 1),    -- null: only the service's limit applies
    add pace            jsonb not null default '{}';             -- protocol::webhook::pace::Pace

-- Rejudges and repeats, which are sent after everything else that is due.
alter table webhook_deliveries add is_low_priority boolean not null default false;

create index webhook_deliveries_next on webhook_deliveries (endpoint_id, is_low_priority, position) where due_at is not null;
