-- Deletes one page of finished submissions. Attempts and requests follow by cascade. The counters do not change: a
-- solved problem stays solved.
--
-- Returns the name of each table and the number of rows deleted from it.

-- The row lock admits one replica. Nothing is deleted while a rejudge batch is still selecting its submissions.
with sweep as materialized (
    select w.cursor_at, w.cursor_id, clock_timestamp() - {days} * interval '1 day' as cutoff
    from sweeps w
    where w.kind = 'submissions'
        and not exists (select 1 from rejudge_batches where state = 'running' and selected_at is null)
    for update of w skip locked
),

-- Ids sort by time, so the oldest come first.
page as materialized (
    select s.id, s.created_at
    from sweep
    cross join lateral (
        select s.id, s.created_at
        from submissions s
        where s.id > coalesce(sweep.cursor_id, '00000000-0000-0000-0000-000000000000')
        order by s.id
        limit {limit}
    ) s
),

deletable as materialized (
    {deletable}
),

events as (
    delete from outbox_events
    where aggregate_id = any(array(select id from deletable))
    returning 1
),

results as (
    delete from results
    where submission_id = any(array(select id from deletable))
    returning disposition
),

deleted as (
    delete from submissions
    where id = any(array(select id from deletable))
    returning id, tenant, idempotency_key, created_at, backdated_to, verdict
),

-- A key that was a shadow's and then became live stays as long as its live submission.
keys as (
    delete from submission_keys k
    using deleted d
    where k.tenant = {owner}
        and k.idempotency_key = d.idempotency_key
        and (k.mode = 'shadow') = {is_hidden}
),

-- An import must not count these again.
periods as (
    insert into expired_periods as p (tenant, first_at, last_at)
    select tenant, min(coalesce(backdated_to, created_at)), max(created_at)
    from deleted
    where verdict is not null and not exists (select from imported_submissions i where i.submission_id = deleted.id offset 0)
    group by tenant
    on conflict (tenant) do update
    set
        first_at = least(p.first_at, excluded.first_at),
        last_at = greatest(p.last_at, excluded.last_at)
),

-- Update the totals of deleted rows, and advance the cursor. It returns to the start after the last page.
counted as (
    update sweeps w
    set
        keep_days = case when w.kind = 'submissions' then {days}::int end,
        swept_at = case when w.kind = 'submissions' then clock_timestamp() end,
        removed = removed + case w.kind
            when 'submissions' then (select count(*) from deletable)
            when 'verdicts' then (select count(counted_verdict) from deletable where excluded_at is null and not is_shadow)
            else (select count(*) from results where disposition in ('applied', 'system_error'))
        end,
        cursor_id = case
            when w.kind = 'submissions'
                and (select count(*) from page) >= {limit}
                and (select min(created_at) from page) < sweep.cutoff
                then (select id from page order by id desc limit 1)
        end
    from sweep
    where w.kind in ('submissions', 'verdicts', 'effects')
)

select 'submissions', count(*)
from deleted
union all
select 'outbox_events', count(*)
from events
union all
select 'results', count(*)
from results
