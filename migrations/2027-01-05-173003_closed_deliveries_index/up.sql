-- Lets retention skip the deliveries that are still open, however many there are.
create index concurrently if not exists webhook_deliveries_closed on webhook_deliveries (endpoint_id, position)
    where state in ('delivered', 'discarded');
