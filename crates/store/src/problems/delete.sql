-- Hides the versions of a problem, and unlinks their files. Other problems keep their own links to the same files.

with hidden as (
    update problem_versions
    set tenant = {deleted_tenant}
    where (tenant, problem_id) = ({tenant}, {problem_id})
    returning id
)

delete from problem_version_files
where version_id = any(array(
    select id from hidden
    union all
    -- The variants of `problems verify` are hidden already.
    select id from problem_versions where (tenant, problem_id) = ({variants_tenant}, {problem_id})
))
