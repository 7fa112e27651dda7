-- Returns each role from which row-level security hides all rows of some tables, with those tables. A table with a
-- permissive policy for the role isn't listed, because that policy may let the service see everything. The service's
-- role comes first.
--
-- `tables`: our tables
-- `service`: the service's role, which is checked in addition to the current one; null if it is the current one

select
    quote_ident(r.rolname) as role,
    coalesce(r.rolname::text = {service}, true) as is_service,
    array_agg(c.relname::text order by c.relname) as tables
from pg_roles r
cross join pg_class c
where r.rolname::text in ({service}, current_user::text)
    and not (r.rolsuper or r.rolbypassrls)
    and c.relnamespace = (select relnamespace from pg_class where oid = to_regclass('judge_attempts'))
    and c.relname = any({tables}::text[]::name[])
    -- Beside judge_relay_migrations, diesel's table belongs to another application.
    and (c.relname <> '__diesel_schema_migrations' or to_regclass('judge_relay_migrations') is null)
    and c.relrowsecurity
    and (c.relforcerowsecurity or not pg_has_role(r.oid, c.relowner, 'usage'))
    and not exists (
        select 1
        from pg_policy p, unnest(p.polroles) as grantee
        where p.polrelid = c.oid
            and p.polpermissive
            and p.polcmd in ('*', 'r')
            and case grantee when 0 then true else pg_has_role(r.oid, grantee, 'usage') end
    )
group by r.rolname
order by is_service desc
