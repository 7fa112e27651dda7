-- Lists are newest first. `submissions_by_course` has the order of the users, which the table of results needs.
create index concurrently if not exists submissions_by_course_newest on submissions (tenant, course_id, id desc)
where course_id is not null;
