-- The tables of backend.py. All times are in UTC.

create table submissions (
    id char(36) primary key,
    user_id varchar(128) not null,
    problem_id varchar(128) not null,
    language varchar(64) not null,
    source mediumtext not null,
    submitted_at datetime(6) not null,
    state varchar(16) not null default 'pending',
    verdict varchar(64),
    -- Null for a pass-fail problem.
    score double,
    max_score double,
    -- An operator has excluded the submission. It keeps its verdict, but does not count.
    excluded boolean not null default false,
    refusal text,
    -- The client's record of which events the row already reflects.
    marker varchar(100)
) character set utf8mb4 collate utf8mb4_bin;

-- What counts for ranks and grades. It is computed from all rows, because verdicts arrive in any order.
create view results as
select user_id, problem_id, max(verdict = 'accepted') as solved, max(score) as score
from submissions
where verdict is not null and not excluded
group by user_id, problem_id;

-- The submissions that judge-relay has not confirmed yet.
create table outbox (
    position bigint auto_increment primary key,
    submission_id char(36) not null
) character set utf8mb4 collate utf8mb4_bin;

-- Stands for whatever your site must do once for each verdict.
create table notifications (
    event_id char(36) primary key,
    submission_id char(36) not null,
    verdict varchar(64) not null
) character set utf8mb4 collate utf8mb4_bin;

create table feed (id int primary key, next_cursor text not null);
insert into feed values (1, '');
