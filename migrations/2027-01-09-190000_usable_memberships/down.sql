do $migration$ begin execute pg_catalog.replace($source$
create or replace function login_access(privilege text, out bound_tenants text[], out has_privilege boolean)
language plpgsql stable as $$
begin
    -- Not pg_has_role: it takes a superuser for a member of every role.
    with recursive own (role) as (
        select to_regrole(quote_ident(session_user))::oid
        union
        select m.roleid from pg_auth_members m join own on m.member = own.role
    )
    select
        (select array_agg(distinct b.tenant) from @schema@.enqueue_bindings b where b.role::oid in (select role from own)),
        (select bool_or(has_table_privilege(role, $name$@schema@.submissions$name$::regclass::oid, privilege)) from own)
    into bound_tenants, has_privilege;
end
$$;
$source$, '@schema@', pg_catalog.quote_ident(pg_catalog.current_schema())); end $migration$;
do $migration$ begin execute pg_catalog.replace($source$
create or replace function enqueue_authorise(wanted text) returns void language plpgsql stable as $$
declare
    access record := @schema@.login_access('insert'::text);
    allowed constant text[] := coalesce(access.bound_tenants, '{default}');
begin
    if access.bound_tenants is null and access.has_privilege then
        return;
    end if;
    if wanted <> all (allowed) then
        raise exception using errcode = 'insufficient_privilege',
            message = format('role %I may not submit for tenant %L; it is limited to: %s', session_user, wanted,
                             array_to_string(allowed, ', ')),
            hint = 'Pass one of these as tenant, or have an administrator add a row to enqueue_bindings.';
    end if;
end
$$;
$source$, '@schema@', pg_catalog.quote_ident(pg_catalog.current_schema())); end $migration$;
