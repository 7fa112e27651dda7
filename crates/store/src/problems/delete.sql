-- Hides the versions of a problem, and unlinks their files. Other problems keep their own links to the same files.
--
-- $1: tenant
-- $2: problem id

with hidden as (
    update problem_versions
    set tenant = '~deleted:' || tenant
    where (tenant, problem_id) = ($1, $2)
    returning id
)

delete from problem_version_files
where version_id = any(array(
    select id from hidden
    union all
    -- The variants of `problems verify` are hidden already.
    select id from problem_versions where (tenant, problem_id) = ('~verify:' || $1, $2)
))
