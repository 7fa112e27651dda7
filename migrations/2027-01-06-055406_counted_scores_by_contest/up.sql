-- For the rankings and results of one contest. `best_scores_now` finds all of its columns here.
create index concurrently if not exists counted_scores_by_contest
on counted_scores (tenant, contest_id, user_id, problem_id) include (score, max_score, submission_id, submitted_at)
where contest_id is not null;
