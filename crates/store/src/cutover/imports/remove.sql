-- Reverses write.sql for unchanged submissions. Their requests follow by cascade. Returns the users, problems and contests
-- that they had, each with its kind.
--
-- `deltas`: id for the counter deltas

with deleted as (
    delete from submissions
    where id = any({ids})
    returning id, tenant, user_id, problem_id, contest_id, course_id, verdict, created_at, excluded_at
),

recorded as (
    delete from imported_submissions where submission_id = any({ids})
),

accepts as (
    delete from accepted_submissions
    where ctid = any(array(
        select a.ctid
        from deleted d
        cross join lateral (
            select ctid
            from accepted_submissions
            where (tenant, problem_id, user_id, submitted_at, submission_id) = (d.tenant, d.problem_id, d.user_id, d.created_at, d.id)
            offset 0
        ) a
    ))
),

scores as (
    delete from counted_scores
    where ctid = any(array(
        select c.ctid
        from deleted d
        cross join lateral (
            select ctid
            from counted_scores
            where (tenant, problem_id, user_id, submission_id) = (d.tenant, d.problem_id, d.user_id, d.id)
            offset 0
        ) c
    ))
),

deltas as (
    insert into counter_moves (id, tenants, user_ids, problem_ids, contest_ids, course_ids, submits, accepts, eligible)
    select
        {deltas}, array_agg(tenant), array_agg(user_id), array_agg(problem_id), array_agg(contest_id),
        array_agg(course_id),
        array_agg(-1),
        array_agg(-(verdict = 'accepted')::integer),
        array_agg(-(not starts_with(verdict, 'compile_'))::integer)
    from deleted
    -- One that a live submission has replaced has already left the counters.
    where verdict is not null and excluded_at is null
    having count(*) > 0
),

-- The trigger submissions_gone takes them out of the other reconciliation counts.
uncommitted as (
    insert into ledger_moves (committed, judged, parked, cancelled)
    select -count(*), 0, 0, 0 from deleted
)

select distinct kind, named.id
from deleted
cross join lateral (values ('user', user_id), ('problem', problem_id), ('contest', contest_id)) named (kind, id)
where named.id is not null
