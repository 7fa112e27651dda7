drop index concurrently if exists webhook_deliveries_closed;
