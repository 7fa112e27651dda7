-- Returns one row with the fields of `Activity`.
--
-- `has_updates`: whether the judge sends updates; if not, any job may be running

with job as materialized (
    {jobs}
),

-- The live attempts, and those that were lost just before them. A job that is lost each time does not progress.
sent as (
    select attempt.*
    from job
    cross join lateral (
        select started_at, answer
        from judge_attempts
        where submission_id = job.submission_id
            and started_at > job.started_at - interval '1 minute'
            and generation = job.generation
            and (judge_id = job.judge_id or close_reason = 'probe')
        offset 0
    ) attempt
    where job.finished_at is null
),

unpublished as (
    select destination, last_error
    from outbox_events
    where published_at is null and superseded_at is null and quarantined_at is null
    limit 1000
)

select
    greatest(
        pg_postmaster_start_time(),
        (select min(started_at) from instances where heartbeat_at > clock_timestamp() - interval '30 seconds')
    ) as resumed_at,
    (select applied_at from results order by id desc limit 1) as last_result_at,
    (select min(started_at) from sent) as sent_since,
    exists (select from job where state = 'accepted') as has_accepted_job,
    (select max(deadline_at) from job where progress_at is not null or not {has_updates}) as running_until,
    coalesce(
        (select answer from sent where answer is not null order by started_at desc limit 1),
        (select max(last_error) from unpublished where destination like 'judge:%')
    ) as error
