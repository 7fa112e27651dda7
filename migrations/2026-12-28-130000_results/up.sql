-- For the results of a course. A verdict changes none of these columns.
create index submissions_by_course on submissions (tenant, course_id, user_id) where course_id is not null;
