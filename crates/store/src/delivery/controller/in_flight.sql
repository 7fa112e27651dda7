-- Counts the jobs in flight by lane and lists those that have not started, as JSON for `InFlight`.
--
-- `with_unstarted`: whether to list unstarted jobs
-- `started_until`: leave out unstarted jobs that were answered before this time, or null

with job as materialized (
    select judge_id, s.lane, s.tenant, s.user_id, started_at as sent_at, answered_at, progress_at
    from (
        {jobs}
    ) a
    -- `offset 0` forces a lookup per job instead of a scan of all submissions.
    cross join lateral (select lane, tenant, user_id from submissions where id = a.submission_id offset 0) s
    where deadline_at > clock_timestamp()
)

select json_build_object(
    'at', clock_timestamp(),
    'lanes', (
        select coalesce(json_object_agg(lane, jobs), json_build_object())
        from (select lane, count(*) as jobs from job group by 1) l
    ),
    'lane_of', (
        select coalesce(json_object_agg(judge_id, lane), json_build_object())
        from job
        where {with_unstarted} and progress_at is null
    ),
    'active_users', (
        select coalesce(json_object_agg(lane, users), json_build_object())
        from (
            select lane, array_agg(user_tag(tenant, user_id)) as users
            from job
            where {with_unstarted} and progress_at is not null
            group by 1
        ) l
    ),
    'unstarted', (
        select coalesce(json_agg(u order by sent_at), '[]')
        from (
            select judge_id, sent_at, answered_at
            from job
            where {with_unstarted}
                and progress_at is null
                and sent_at <= clock_timestamp()
                -- A POST that hangs, or whose sender died, must not block the others. It counts as answered after a
                -- second.
                and least(answered_at, sent_at + interval '1 second')
                    >= coalesce({started_until}::timestamptz, '-infinity')
        ) u
    )
)::text
