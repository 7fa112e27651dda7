alter table instances drop column supports_jobs;
