-- For the pages of a contest's results. A verdict changes none of these columns.
create index concurrently if not exists submissions_by_contest_user
on submissions (tenant, contest_id, user_id) where contest_id is not null;
