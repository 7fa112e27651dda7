alter table rejudge_batches drop column item_counts;
