-- The score that the old pipeline gave to a shadow.
alter table submission_keys add column old_score numeric;

-- The hash of an imported score. It is not a part of `result_hash`, so that the hashes of earlier imports stay valid.
alter table imported_submissions add column score_hash bigint;
