-- Reads locked submissions with their current request and their live attempt.
--
-- $1: submission ids

select
    s.id, s.state, s.generation, s.last_generation, s.attempts_used, s.rescues_used, r.body, r.case_count,
    r.cpu_time_ms, r.compile_time_ms, a.judge_id, a.state, a.stream_id
from submissions s
left join judge_requests r on r.submission_id = s.id and r.generation = s.generation
left join lateral (
    select live.judge_id, live.state, live.stream_id
    from judge_attempts live
    where live.submission_id = s.id
        and live.purpose = 'live'
        and live.finished_at is null
    -- Forces a lookup per submission. The planner would read all live attempts if it expected few.
    offset 0
) a
    on true
where s.id = any($1)
