-- For the rankings and results of one contest.
create index concurrently if not exists accepted_submissions_by_contest
on accepted_submissions (tenant, contest_id, user_id, problem_id) where contest_id is not null;
