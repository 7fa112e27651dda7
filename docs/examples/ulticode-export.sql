-- UltiCode's finished submissions, for `judge-relay submissions import`. They have no requests.
--
-- Qualify contest_submissions if it is in another schema. Virtual participation is not counted for the contest.
select
    s.id, s.user_id, s.problem_id, c.contest_id, s.status, s.created_at, s.runtime as time_ms, s.memory as memory_mib
from submissions s
left join contest_submissions c on c.submission_id = s.id and c.virtual_session_id is null
where s.status not in ('Pending', 'Judging');
