-- Deletes what an undone import leaves behind: counters that are zero, and names that no submission uses. It waits for no lock, so
-- it cannot deadlock with a sum or the indexer.

with problems as (
    delete from problem_stats
    where ctid = any(array(
        select ctid from problem_stats where tenant = {tenant} and submits = 0 and accepts = 0 for update skip locked
    ))
),

users as (
    delete from user_stats
    where ctid = any(array(
        select ctid from user_stats where tenant = {tenant} and submits = 0 and accepts = 0 for update skip locked
    ))
),

scopes as (
    delete from scope_user_stats
    where ctid = any(array(
        select ctid from scope_user_stats where tenant = {tenant} and submits = 0 and accepts = 0 for update skip locked
    ))
),

-- A contest or course without scores takes its points from the next one.
scales as (
    delete from problem_scales
    where ctid = any(array(
        select ctid
        from problem_scales kept
        where tenant = {tenant}
            and scope_kind <> 'all'
            and problem_id in (select id from unnest({kinds}::text[], {ids}::text[]) as given (kind, id) where kind = 'problem')
            and not exists (
                select from result_entries_scoped e
                where (e.source, e.tenant, e.problem_id, e.scope_kind, e.scope_id)
                    = ('score', {tenant}, kept.problem_id, kept.scope_kind, kept.scope_id)
                offset 0
            )
        for update skip locked
    ))
),

-- A problem that a rejudge has made unsolved keeps its row.
accepts as (
    delete from first_accepts
    where ctid = any(array(
        select ctid
        from first_accepts f
        where tenant = {tenant}
            and accepted_count = 0
            and not exists (
                select from accepted_submissions_scoped a
                where (a.tenant, a.problem_id, a.user_id, a.scope_kind, a.scope_id)
                    = ({tenant}, f.problem_id, f.user_id, f.scope_kind, f.scope_id)
                offset 0
            )
        for update skip locked
    ))
)

delete from names
where ctid = any(array(
    select n.ctid
    from unnest({kinds}::text[], {ids}::text[]) as given (kind, id)
    cross join lateral (
        select ctid from names where tenant = {tenant} and kind = given.kind and id = given.id for update skip locked
    ) n
    where not case given.kind
        when 'user' then exists (select from submissions where tenant = {tenant} and user_id = given.id offset 0)
        when 'problem' then exists (select from submissions where tenant = {tenant} and problem_id = given.id offset 0)
            or exists (select from problem_versions where tenant = {tenant} and problem_id = given.id offset 0)
        else exists (select from submissions where tenant = {tenant} and contest_id = given.id offset 0)
    end
))
