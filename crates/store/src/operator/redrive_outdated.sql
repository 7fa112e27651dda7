-- Returns those of the submissions whose current request names an older version of their problem: id, generation and lane.
--
-- $1: submission ids

select s.id, s.generation, s.lane
from submissions s
join judge_requests r on r.submission_id = s.id and r.generation = s.generation
where s.id = any($1)
    and r.problem_version <> (
        select id from problem_versions where tenant = s.tenant and problem_id = s.problem_id order by number desc limit 1
    )
