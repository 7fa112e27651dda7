-- Links a new version to those of its files that are complete.
--
-- $1: the version's id
-- $2: the tenant of its files
-- $3: the hashes of its files

-- Retention cannot see the links before the commit, but it sees the lock and then the new time.
with used as (
    update problem_files
    set used_at = clock_timestamp()
    where tenant = $2 and sha256 = any($3)
    returning id, bytes
)

insert into problem_version_files (version_id, file_id)
select $1, id
from used
where bytes = (select coalesce(sum(octet_length(content)), 0) from problem_file_chunks where file_id = used.id)
