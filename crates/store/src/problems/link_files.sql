-- Links a new version to those of its files that are complete.
--
-- `owner`: the tenant of its files
-- `hashes`: the hashes of its files

-- Retention cannot see the links before the commit, but it sees the lock and then the new time.
with used as (
    update problem_files
    set used_at = clock_timestamp()
    where tenant = {owner} and sha256 = any({hashes})
    returning id, bytes
)

insert into problem_version_files (version_id, file_id)
select {version}, id
from used
where bytes = (select coalesce(sum(octet_length(content)), 0) from problem_file_chunks where file_id = used.id)
