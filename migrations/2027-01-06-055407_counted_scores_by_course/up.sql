-- For the rankings and results of one course. `best_scores_now` finds all of its columns here.
create index concurrently if not exists counted_scores_by_course
on counted_scores (tenant, course_id, user_id, problem_id) include (score, max_score, submission_id, submitted_at)
where course_id is not null;
