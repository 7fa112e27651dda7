update webhook_deliveries set state = 'parked' where state = 'discarded';

alter table webhook_deliveries
    drop parked_until,
    drop constraint webhook_deliveries_state_check,
    add constraint webhook_deliveries_state_check check (state in ('pending', 'delivered', 'parked'));
