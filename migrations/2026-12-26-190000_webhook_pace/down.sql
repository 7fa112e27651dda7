alter table webhook_endpoints drop concurrency_max, drop pace;
alter table webhook_deliveries drop is_low_priority;
