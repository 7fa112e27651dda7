-- For the rankings and results of one course.
create index concurrently if not exists accepted_submissions_by_course
on accepted_submissions (tenant, course_id, user_id, problem_id) where course_id is not null;
