-- The title of an uploaded problem is its display name, unless the site has given it another name.

create function note_problem_title() returns trigger language plpgsql as $$
begin
    if not exists (
        select name from display_names where (tenant, kind, id) = (new.tenant, 'problem', new.problem_id)
        except
        select repaired_name(details ->> 'name') from problem_versions
        where tenant in (new.tenant, '~deleted:' || new.tenant) and problem_id = new.problem_id
    ) then
        perform note_names(
            array[new.tenant], array['problem'], array[new.problem_id], array[repaired_name(new.details ->> 'name')]
        );
    end if;
    return null;
end
$$;

-- A trigger, so that it also covers uploads through a replica of the previous version.
create trigger problem_versions_titled after insert on problem_versions for each row
    when (new.details ->> 'name' is not null and new.tenant not like '~%')
    execute function note_problem_title();

select note_names(array_agg(tenant), array_agg('problem'::text), array_agg(problem_id), array_agg(repaired_name(title)))
from (
    select distinct on (tenant, problem_id) tenant, problem_id, details ->> 'name' as title
    from problem_versions
    where tenant not like '~%'
    order by tenant, problem_id, number desc
) v
where title is not null
    and not exists (select from display_names n where (n.tenant, n.kind, n.id) = (v.tenant, 'problem', v.problem_id));
