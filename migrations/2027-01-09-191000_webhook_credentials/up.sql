-- The user and password for Basic authentication, in base64. `url` never contains them.
alter table webhook_endpoints add credentials text collate "C";
