-- Finds the batches that have rejudged a submission.
create index rejudge_items_by_submission on rejudge_items (submission_id);
