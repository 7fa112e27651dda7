-- The successor of `judge_attempts_one_live`, without the column `purpose`. It takes that name when the column is
-- dropped, so there's no moment at which a submission could get two live attempts.
create unique index concurrently if not exists judge_attempts_one_live_next
on judge_attempts (submission_id) where finished_at is null;
