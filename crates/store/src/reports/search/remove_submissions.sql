-- Removes deleted submissions from the index, and the ids and names that no submission uses any more.

with removed as (
    delete from submission_search
    where (tenant, submission_id) in (select * from unnest({tenants}::text[], {ids}::uuid[]))
    returning *
),

-- Each ID is looked up once, because a lookup may have to pass the index entries of all the deleted submissions.
unused (tenant, kind, id) as (
    select tenant, 'user', user_id
    from (select distinct tenant, user_id from removed offset 0) r
    where not exists (select from submissions s where s.tenant = r.tenant and s.user_id = r.user_id offset 0)
    union
    select tenant, 'problem', problem_id
    from (select distinct tenant, problem_id from removed offset 0) r
    where not exists (select from submissions s where s.tenant = r.tenant and s.problem_id = r.problem_id offset 0)
        -- The name may be the title of an upload.
        and not exists (select from problem_versions where (tenant, problem_id) = (r.tenant, r.problem_id) offset 0)
    union
    select tenant, 'contest', contest_id
    from (select distinct tenant, contest_id from removed offset 0) r
    where not exists (select from submissions s where s.tenant = r.tenant and s.contest_id = r.contest_id offset 0)
)

delete from names
where (tenant, kind, id) in (select * from unused)
