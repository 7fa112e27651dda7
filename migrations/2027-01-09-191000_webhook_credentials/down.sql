alter table webhook_endpoints drop credentials;
