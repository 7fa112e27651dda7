-- The status of the submissions `ids`, then the newest logged event of each tenant in `tenants`.
select
    tenant, id, state, generation, verdict, excluded_at is not null as excluded, live.cases_done, live.cases_total,
    score::float8, max_score::float8, null::bigint, null::timestamptz
from submissions s
left join lateral (
    select cases_done, cases_total from judge_attempts a
    where s.state = 'judging' and a.submission_id = s.id and a.finished_at is null
    limit 1) live on true
where id = any({ids})
union all
select newest.tenant, null, null, null, null, null, null, null, null, null, newest.position, newest.logged_at
from unnest({tenants}::text[]) as wanted (tenant) cross join lateral (
    -- A range, so that the planner cannot follow the primary key through the events of all tenants.
    select e.tenant, e.position, e.logged_at from event_log e
    where e.tenant between wanted.tenant and wanted.tenant
    order by e.tenant desc, e.position desc limit 1) newest
