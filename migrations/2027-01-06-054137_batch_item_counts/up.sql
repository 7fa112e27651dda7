-- A finished batch keeps the numbers of its items by state, so that lists don't count them again.

alter table rejudge_batches add column item_counts jsonb;
