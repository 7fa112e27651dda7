-- The parts of a request that the patch replaces, named as in judge_requests.decided_at. Null in batches of earlier versions.
alter table rejudge_batches add column patch_parts text[] collate "C";
