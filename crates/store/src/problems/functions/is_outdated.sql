-- Whether a version could give other verdicts or scores than the current version of a tenant's problem. It's null if
-- either doesn't exist.

create or replace function is_outdated(version uuid, tenant text, problem_id text) returns boolean
language plpgsql stable strict parallel safe as $$
begin
    return (
        select case
            when newest.id = $1 then false
            else newest.fingerprint <> (select fingerprint from problem_versions where id = $1)
        end
        from problem_versions newest
        where (newest.tenant, newest.problem_id) = ($2 collate "C", $3 collate "C")
        order by newest.number desc
        limit 1
    );
end
$$;
