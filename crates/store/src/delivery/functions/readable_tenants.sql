-- The tenants that the public views show to the role that logged in: those that it's bound to, or else `default`. The
-- result is null, which means all tenants, for a role that could read the tables anyway.
--
-- The views call it in a subquery, so that it runs once per statement. They're security barriers, so that a reader's
-- own conditions never see another tenant's rows. PostgreSQL still moves comparisons with a value into such a view, but
-- not a join condition. To look up rows by key, use a correlated subquery.

create or replace function readable_tenants() returns text[]
language plpgsql stable parallel restricted security definer set search_path = pg_catalog, pg_temp as $$
begin
    -- The service's own statements end here, without reading any table.
    if has_table_privilege(session_user, $name$@schema@.submissions$name$::regclass::oid, 'select') then
        return null;
    end if;
    return (
        select coalesce(bound_tenants, '{default}') from @schema@.login_access('select'::text) where not has_privilege
    );
end
$$;

grant execute on function readable_tenants to public;
