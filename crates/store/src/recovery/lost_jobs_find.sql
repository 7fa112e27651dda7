-- Returns the jobs that count as lost, and for each whether the controller's report proves the loss. A time that is
-- null disables its rule.
--
-- $1: unstarted jobs are lost if they were overtaken before this time
-- $2: started jobs are lost if their deadline was before this time
-- $3: jobs are proven lost if they were accepted before this time
-- $4: whether the judgers send updates; if not, an overtaken job may be running and gets the time for that
-- $5: submission ids to skip
-- $6: maximum number of jobs
-- $7: jobs are proven lost if they were sent before this time, once their POST has ended
-- $8: jobs are lost if their POST ended without an answer before this time

select judge_id, submission_id, generation, started_at, is_proven
from (
    select
        *,
        coalesce(state <> 'ambiguous' and answered_at < $3 or state <> 'sending' and started_at < $7, false) as is_proven
    from (
        {jobs}
    ) job
) job
where submission_id <> all($5)
    and (
        is_proven
        or state = 'ambiguous' and answered_at < $8
        or progress_at is not null and deadline_at < $2
        or progress_at is null
            and overtaken_at < $1
            and ($4 or overtaken_at + coalesce(running_limit_ms, 0) * interval '1 ms' < clock_timestamp())
        -- A withdrawn job is not sent again, so its deadline is enough.
        or finished_at is not null and deadline_at < clock_timestamp()
    )
order by deadline_at
limit $6
