-- Lists the jobs in flight. Each row begins with the current time, and there's a row even without jobs.

select (select clock_timestamp()) as at, job.*
from (select) one_row
left join (
    select
        judge_id, s.lane, user_tag(s.tenant, s.user_id) as fair_tag, started_at as sent_at, answered_at,
        progress_at is not null as has_started
    from (
        {jobs}
    ) a
    -- `offset 0` forces a lookup per job instead of a scan of all submissions.
    cross join lateral (select lane, tenant, user_id from submissions where id = a.submission_id offset 0) s
    where deadline_at > (select clock_timestamp())
) job on true
