-- Marks unstarted jobs that a later job has overtaken. A POST without an answer counts as ended after a minute. Jobs
-- younger than two seconds are skipped: most call back by then, which saves the write.
--
-- It also corrects times after a failover to a clock that is behind. No start or answer stays in the future, and no
-- deadline stays further away than the longest one.
--
-- `started_until`: time at which the newest started job was sent, or null
-- `ceiling_ms`: longest deadline in ms

with found as materialized (
    select *
    from (
        select
            judge_id,
            started_at > clock_timestamp() + interval '1 minute'
                or deadline_at > clock_timestamp() + {ceiling_ms} * interval '1 ms' + interval '1 minute' as is_ahead,
            overtaken_at is null
                and progress_at is null
                and coalesce(answered_at, started_at + interval '1 minute') < {started_until}
                and started_at < clock_timestamp() - interval '2 seconds' as is_overtaken
        from (
            {jobs}
        ) job
    ) job
    where is_ahead or is_overtaken
)

update judge_attempts a
set
    overtaken_at = case when found.is_overtaken then clock_timestamp() end,
    deadline_at = least(a.deadline_at, clock_timestamp() + {ceiling_ms} * interval '1 ms'),
    started_at = least(a.started_at, clock_timestamp()),
    answered_at = case when a.answered_at is not null then least(a.answered_at, clock_timestamp()) end
from found
where a.judge_id = found.judge_id
    and a.judge_id = any(array(
        select judge_id
        from judge_attempts
        where judge_id = any(array(select judge_id from found))
        for no key update skip locked
    ))
