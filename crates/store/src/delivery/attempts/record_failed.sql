-- Closes attempts whose POST failed. Returns those whose generation is still open, with the numbers of counted
-- attempts and of all attempts without the earlier deferrals.
--
-- `messages`: answer texts
-- `deferred`: the HTTP status of a deferral

with closed as (
    update judge_attempts a
    set
        state = 'closed',
        close_reason = r.reason,
        answered_at = clock_timestamp(),
        finished_at = clock_timestamp(),
        http_status = r.status,
        answer = r.message
    from unnest({judge_ids}::uuid[], {close_reasons}::text[], {http_statuses}::int[], {messages}::text[])
        as r (judge_id, reason, status, message)
    where a.judge_id = any({judge_ids})
        and a.judge_id = r.judge_id
        and a.state = 'sending'
    returning a.judge_id, a.submission_id, a.generation
)

select
    closed.judge_id,
    s.attempts_used,
    (
        select count(*)
        from judge_attempts
        where submission_id = s.id and generation = s.generation and http_status is distinct from {deferred}
    ) as attempts
from closed
cross join lateral (select * from submissions where id = closed.submission_id offset 0) s
where s.generation = closed.generation
    and s.state in ('pending', 'judging')
