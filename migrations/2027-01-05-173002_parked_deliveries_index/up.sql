-- Finds the parked delivery that's due first.
create index concurrently if not exists webhook_deliveries_parked on webhook_deliveries (endpoint_id, parked_until)
    where parked_until is not null;
