alter table rejudge_batches drop column patch_parts;
