-- Parked deliveries are retried until they're accepted or an administrator discards them.
alter table webhook_deliveries
    add parked_until timestamptz,    -- set only on a parked delivery: when it's due again
    drop constraint webhook_deliveries_state_check,
    add constraint webhook_deliveries_state_check
        check (state in ('pending', 'delivered', 'parked', 'discarded')) not valid;
