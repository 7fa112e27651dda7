-- Lists the jobs in flight, oldest first, as JSON for `Count`.

with job as (
    select
        judge_id, s.lane, user_tag(s.tenant, s.user_id) as user, started_at as sent_at, answered_at,
        progress_at is not null as has_started
    from (
        {jobs}
    ) a
    -- `offset 0` forces a lookup per job instead of a scan of all submissions.
    cross join lateral (select lane, tenant, user_id from submissions where id = a.submission_id offset 0) s
    where deadline_at > clock_timestamp()
)

select json_build_object('at', clock_timestamp(), 'jobs', coalesce(json_agg(job order by sent_at), '[]'))::text
from job
