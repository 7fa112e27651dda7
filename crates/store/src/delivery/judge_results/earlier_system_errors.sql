-- Returns the system errors of each submission's current generation, for `Earlier`.
--
-- `verdict_at`: time of the last verdict of any job, or null

select
    a.submission_id, count(*)::int as count,
    (count(*) filter (where a.finished_at > coalesce({verdict_at}::timestamptz, '-infinity')))::int as since_verdict,
    case when count(a.refunded_at) = 0 then array_agg(a.judge_id) else '{{}}' end as refundable
from judge_attempts a
where a.submission_id = any({failed})
    and a.close_reason = 'system_error'
    and a.generation = (select generation from submissions where id = a.submission_id)
group by 1
