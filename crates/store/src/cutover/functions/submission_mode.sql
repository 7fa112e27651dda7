-- Public. Whether a submission is `live` or a `shadow`, for callers of enqueue(). It's null for a submission of a
-- tenant that the caller can't read. It is volatile, so that it sees a submission of the same statement.

create or replace function submission_mode(id uuid)
returns text language sql security definer set search_path = pg_catalog, pg_temp as $$
    select case when starts_with(s.tenant, '~shadow:') then 'shadow' else 'live' end
    from @schema@.submissions s
    where s.id = $1 and coalesce(regexp_replace(s.tenant, '^~shadow:', '') = any(@schema@.readable_tenants()), true)
$$;

grant execute on function submission_mode to public;
