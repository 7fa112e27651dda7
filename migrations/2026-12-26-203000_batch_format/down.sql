drop function check_batch_format cascade;
alter table rejudge_batches drop column format_version;
