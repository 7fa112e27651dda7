-- Returns the jobs that count as lost, and for each whether the controller's report proves the loss. A time that is
-- null disables its rule.
--
-- `overtaken_before`: unstarted jobs are lost if they were overtaken before this time
-- `deadline_before`: started jobs are lost if their deadline was before this time
-- `accepted_before`: jobs are proven lost if they were accepted before this time
-- `has_updates`: whether the judgers send updates; if not, an overtaken job may be running and gets the time for that
-- `sent_before`: jobs are proven lost if they were sent before this time, once their POST has ended
-- `unanswered_before`: jobs are lost if their POST ended without an answer before this time
-- `free_attempts`: such a loss is proven while the judging has had at most this many attempts
-- `deferred`: attempts with this HTTP status are not among them

select judge_id, submission_id, generation, started_at, is_proven
from (
    select
        *,
        coalesce(
            state <> 'ambiguous' and answered_at < {accepted_before}
                or state <> 'sending' and started_at < {sent_before}
                or state = 'ambiguous' and answered_at < {unanswered_before} and {free_attempts} >= (
                    select count(*)
                    from judge_attempts
                    where submission_id = job.submission_id
                        and generation = job.generation
                        and http_status is distinct from {deferred}
                ),
            false
        ) as is_proven
    from (
        {jobs}
    ) job
) job
where submission_id <> all({skipped})
    and (
        is_proven
        or state = 'ambiguous' and answered_at < {unanswered_before}
        or progress_at is not null and deadline_at < {deadline_before}
        or progress_at is null
            and overtaken_at < {overtaken_before}
            and ({has_updates} or overtaken_at + coalesce(running_limit_ms, 0) * interval '1 ms' < clock_timestamp())
        -- A withdrawn job is not sent again, so its deadline is enough.
        or finished_at is not null and deadline_at < clock_timestamp()
    )
order by deadline_at
limit {limit}
