-- What decides which tenants the role that logged in can reach. `bound_tenants` comes from `enqueue_bindings`, and is
-- null without a binding. `has_privilege` says whether the role has the given privilege on `submissions`, as the owner,
-- superusers and the service's own role do. Both include every role that it's a member of, so SET ROLE changes nothing.
-- A membership with neither INHERIT nor SET doesn't count. PostgreSQL 16 and later give one to a role's creator.

create or replace function login_access(privilege text, out bound_tenants text[], out has_privilege boolean)
language plpgsql stable as $$
begin
    -- Not pg_has_role: it takes a superuser for a member of every role.
    with recursive own (role) as (
        select to_regrole(quote_ident(session_user))::oid
        union
        select m.roleid
        -- Before PostgreSQL 16, pg_auth_members doesn't have these two columns, so the names refer to these values.
        from own, (values (true, true)) before_16 (inherit_option, set_option), lateral (
            select roleid from pg_auth_members where member = own.role and (inherit_option or set_option)
        ) m
    )
    select
        (select array_agg(distinct b.tenant) from @schema@.enqueue_bindings b where b.role::oid in (select role from own)),
        (select bool_or(has_table_privilege(role, $name$@schema@.submissions$name$::regclass::oid, privilege)) from own)
    into bound_tenants, has_privilege;
end
$$;
