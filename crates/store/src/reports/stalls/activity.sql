-- Returns one row with the times of `Activity`.
--
-- `has_updates`: whether the judge sends updates; if not, any job may be running
-- `stuck`: the jobs that wait for a language or a file

with job as materialized (
    select * from ({jobs}) job where judge_id <> all({stuck}::uuid[])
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

latest_result as (
    select applied_at, disposition from results order by id desc limit 1000
),

-- An own event does not say when it was queued, and its `occurred_at` may be long ago.
unlogged as (
    select (select available_at from outbox_events where event_id = outbox_ids[1]) as since
    from (select outbox_ids from event_log_queue order by transaction_id, number limit 1000) queued
)

select
    greatest(
        pg_postmaster_start_time(),
        (select min(started_at) from instances where heartbeat_at > clock_timestamp() - interval '30 seconds')
    ) as resumed_at,
    (select applied_at from latest_result where disposition in ('applied', 'system_error') limit 1) as last_result_at,
    (select min(started_at) from sent) as sent_since,
    exists (select from job where state = 'accepted') as has_accepted_job,
    (select max(deadline_at) from job where progress_at is not null or not {has_updates}) as running_until,
    (select answer from sent where answer is not null order by started_at desc limit 1) as post_error,
    (select since from unlogged where since is not null limit 1) as unlogged_since,
    (select logged_at from event_log order by position desc limit 1) as last_logged_at
