-- Raises an error unless the role that logged in may write for the wanted tenant. A role is limited to the tenants that
-- it's bound to. Without a binding, it's limited to `default`, unless it could write to the tables anyway.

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
            hint = 'Pass one of these as tenant, or have an administrator add a row to enqueue_bindings. '
                'A role''s first binding replaces default, so add a row for default too if the role still needs it.';
    end if;
end
$$;
