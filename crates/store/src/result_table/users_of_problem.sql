-- Counts the users who have a verdict in a problem, and those who have solved it. Of expired submissions, only scores
-- and accepts are known.
--
-- $1: tenant
-- $2: problem id

select count(distinct user_id), count(distinct user_id) filter (where is_accepted)
from (
    select user_id, false as is_accepted
    from submissions
    where (tenant, problem_id) = ($1, $2) and verdict is not null and excluded_at is null
    union
    select user_id, false from counted_scores where (tenant, problem_id) = ($1, $2)
    union
    select user_id, true from accepted_submissions where (tenant, problem_id) = ($1, $2) and counts
) users
