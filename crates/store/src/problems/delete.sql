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
where version_id = any(array(select id from hidden))
