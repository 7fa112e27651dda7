drop function wait_for_last_run cascade;
alter table rejudge_items drop column earlier_verdicts;
alter table rejudge_batches drop column repeat;
