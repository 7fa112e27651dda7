-- Returns the id, the stored tenant and the problem of these jobs.

select a.judge_id, s.tenant, s.problem_id
from judge_attempts a
cross join lateral (select tenant, problem_id from submissions where id = a.submission_id offset 0) s
where a.judge_id = any({jobs})
