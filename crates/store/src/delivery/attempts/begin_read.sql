-- Reads locked submissions with their current request, and locks their live attempts.
--
-- Answers and updates are recorded without the submission's lock. Without the attempt's lock, one could prove that the
-- controller has the job after this read, and the job would be sent again all the same.

with live as materialized (
    select submission_id, judge_id, state, stream_id
    from judge_attempts
    where judge_id = any(array(
        -- Forces a lookup per submission. The planner would read all live attempts if it expected few.
        select (
            select a.judge_id
            from judge_attempts a
            where a.submission_id = requested.id
                and a.finished_at is null
        )
        from unnest({ids}::uuid[]) as requested (id)
    ))
    -- The same lock order as in record_answered.sql.
    order by judge_id
    for no key update
)

select
    s.id, s.state, s.generation, s.last_generation, s.attempts_used, s.rescues_used,
    s.tenant, s.user_id, r.body, v.definition::text, v.details::text, {rejudge_age} as rejudge_age_ms,
    (select languages::text from controller_reports) as site_languages,
    r.case_count, r.cpu_time_ms, r.compile_time_ms, live.judge_id, live.state, live.stream_id
from submissions s
left join lateral (
    select * from judge_requests where submission_id = s.id and generation = s.generation offset 0
) r on true
left join lateral (select definition, details from problem_versions where id = r.problem_version offset 0) v on true
left join live on live.submission_id = s.id
where s.id = any({ids})
