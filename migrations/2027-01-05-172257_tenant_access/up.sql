-- Limits a role without bindings to the tenant `default`, and makes the public views and submission_mode() show a role
-- only its own tenants.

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

do $migration$ begin execute pg_catalog.replace($source$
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
$source$, '@schema@', pg_catalog.quote_ident(pg_catalog.current_schema())); end $migration$;

do $migration$ begin execute pg_catalog.replace($source$
create or replace function submission_mode(id uuid)
returns text language sql security definer set search_path = pg_catalog, pg_temp as $$
    select case when starts_with(s.tenant, '~shadow:') then 'shadow' else 'live' end
    from @schema@.submissions s
    where s.id = $1 and coalesce(regexp_replace(s.tenant, '^~shadow:', '') = any(@schema@.readable_tenants()), true)
$$;

grant execute on function submission_mode to public;
$source$, '@schema@', pg_catalog.quote_ident(pg_catalog.current_schema())); end $migration$;

create or replace view balloons_now with (security_barrier) as
select tenant, scope_kind, scope_id, user_id, problem_id, min(accepted_at) as earned_at, bool_or(counts) as is_solved
from accepted_submissions
cross join lateral (
    values ('all' collate "C", ''), ('contest', contest_id), ('course', course_id)
) scope (scope_kind, scope_id)
where scope_id is not null and not starts_with(tenant, '~shadow:')
    and coalesce(tenant = any((select readable_tenants())::text[]), true)
group by 1, 2, 3, 4, 5
having min(accepted_at) filter (where not is_imported) = min(accepted_at);

create or replace view best_scores_now with (security_barrier) as
select distinct on (tenant, scope_kind, scope_id, problem_id, user_id)
    tenant, scope_kind, scope_id, problem_id, user_id, score, max_score, submission_id, submitted_at
from counted_scores
cross join lateral (
    values ('all' collate "C", ''), ('contest', contest_id), ('course', course_id)
) scope (scope_kind, scope_id)
where scope_id is not null and coalesce(tenant = any((select readable_tenants())::text[]), true)
order by tenant, scope_kind, scope_id, problem_id, user_id, score desc, submitted_at, submission_id;

create or replace view first_accepts_now with (security_barrier) as
select c.tenant, c.scope_kind, c.scope_id, c.user_id, c.problem_id, c.accepted_count,
       coalesce(a.submitted_at, c.first_accepted_at) as first_accepted_at,
       case when a.counts then a.submission_id end as submission_id,
       coalesce(u.submitted_at < a.submitted_at, false) as earlier_unjudged
from (select tenant, scope_kind, scope_id, user_id, problem_id, sum(accepted_count)::integer as accepted_count,
             min(first_accepted_at) as first_accepted_at
      from (select tenant, scope_kind, scope_id, user_id, problem_id, accepted_count, first_accepted_at
            from first_accepts
            union all
            select tenant, scope_kind, scope_id, user_id, problem_id, accepts, case when accepts > 0 then moved_at end
            from counter_moves_scoped where accepts <> 0) parts
      where coalesce(tenant = any((select readable_tenants())::text[]), true)
      group by 1, 2, 3, 4, 5) c
left join lateral (
    select submitted_at, submission_id, counts from accepted_submissions_scoped s
    where (s.tenant, s.scope_kind, s.scope_id, s.user_id, s.problem_id)
        = (c.tenant, c.scope_kind, c.scope_id, c.user_id, c.problem_id)
    order by counts desc, submitted_at, submission_id limit 1) a on true
left join earliest_unjudged u using (tenant, scope_kind, scope_id, problem_id);

create or replace view first_solves_now with (security_barrier) as
select a.*, coalesce(u.submitted_at < a.submitted_at, false) as earlier_unjudged
from (select distinct on (1, 2, 3, 4) tenant, scope_kind, scope_id, problem_id, user_id, submission_id, submitted_at
      from accepted_submissions_scoped
      where counts and coalesce(tenant = any((select readable_tenants())::text[]), true)
      order by 1, 2, 3, 4, submitted_at, submission_id) a
left join earliest_unjudged u using (tenant, scope_kind, scope_id, problem_id);

create or replace view problem_stats_now with (security_barrier) as
select tenant, problem_id, sum(submits)::bigint as submits, sum(accepts)::bigint as accepts
from (select tenant, problem_id, submits, accepts from problem_stats
      union all
      select tenant, problem_id, submits, accepts from counter_moves_each) c
where coalesce(tenant = any((select readable_tenants())::text[]), true)
group by 1, 2;

create or replace view scope_user_stats_now with (security_barrier) as
select tenant, scope_kind, scope_id, user_id, sum(submits)::bigint as submits, sum(accepts)::bigint as accepts
from (select tenant, scope_kind, scope_id, user_id, submits, accepts from scope_user_stats
      union all
      select tenant, scope_kind, scope_id, user_id, eligible, 0
      from counter_moves_scoped where scope_kind <> 'all' and eligible <> 0
      union all
      select tenant, scope_kind, scope_id, user_id, 0, accepts
      from counter_moves_solved where scope_kind <> 'all' and accepts <> 0) c
where coalesce(tenant = any((select readable_tenants())::text[]), true)
group by 1, 2, 3, 4;

create or replace view user_stats_now with (security_barrier) as
select tenant, user_id, sum(submits)::bigint as submits, sum(accepts)::bigint as accepts
from (select tenant, user_id, submits, accepts from user_stats
      union all
      select tenant, user_id, submits, 0 from counter_moves_each
      union all
      select tenant, user_id, 0, accepts from counter_moves_solved where scope_kind = 'all') c
where coalesce(tenant = any((select readable_tenants())::text[]), true)
group by 1, 2;

create or replace view display_names with (security_barrier) as
select tenant, kind, id, name
from names n
where coalesce(tenant = any((select readable_tenants())::text[]), true) and version > 0 and not exists (
    select from names newer
    where (newer.tenant, newer.kind, newer.id) = (n.tenant, n.kind, n.id) and newer.version > n.version
);
