drop table missing_submissions, data_losses, watermarks;
alter table instances drop column troubles;
