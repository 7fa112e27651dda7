delete from judging_event_subscriptions where subscriber like 'webhook:%';
drop function webhook_lag;
drop table webhook_deliveries, webhook_endpoints;
