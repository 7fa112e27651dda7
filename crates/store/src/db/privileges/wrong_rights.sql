-- Returns (role, whether its rights are missing, commands that correct them).
--
-- Rights are too wide if they are PUBLIC's or come from default privileges, or if they let a role change a table or read the
-- webhooks' secrets or test data. Anybody may read the public views, which show a role only its own tenants. Members of the
-- owner and the service's own role are left out.
--
-- `relations`: our tables and views
-- `service`: the service's role; null: the current one

with home as (
    select relnamespace as schema from pg_class where oid = to_regclass('judge_attempts')
),

service as (
    select oid as role
    from pg_roles
    where rolname::text in ({service}, current_user::text)
    order by rolname = current_user
    limit 1
),

relations as (
    select c.oid, c.relname, c.relkind, c.relowner, c.relacl
    from pg_class c
    where c.relnamespace = (table home) and c.relname = any({relations}::text[]::name[])
        -- Beside judge_relay_migrations, diesel's table belongs to another application.
        and (c.relname <> '__diesel_schema_migrations' or to_regclass('judge_relay_migrations') is null)
),

objects (kind, name, owner, acl, default_kind, is_public_view, is_secret, is_missing) as materialized (
    select 'TABLE', format('%s.%I', (table home)::regnamespace, relname), relowner, relacl, 'r',
        relkind = 'v' and (relname ~ '_now$' or relname = 'display_names'),
        relname in ('webhook_endpoints', 'problem_file_chunks'), not has_table_privilege((table service), oid, 'select')
    from relations
    union all
    select 'SEQUENCE', format('%s.%I', s.relnamespace::regnamespace, s.relname), s.relowner, s.relacl, 'S', false, false, false
    from relations r
    join pg_depend d on (d.refclassid, d.refobjid, d.classid) = ('pg_class'::regclass, r.oid, 'pg_class'::regclass)
    join pg_class s on s.oid = d.objid and s.relkind = 'S'
    union all
    -- The functions that migrations take from PUBLIC. The other overloads of enqueue() and publish() run with the caller's rights.
    select 'FUNCTION', format('%s.%I(%s)', pronamespace::regnamespace, proname, oidvectortypes(proargtypes)), proowner,
        coalesce(proacl, acldefault('f', proowner)), 'f', false, false, false
    from pg_proc
    where pronamespace = (table home)
        and proname in (
            'enqueue', 'enqueue_source', 'publish', 'append_event_log', 'note_uncounted_submissions', 'queue_submission_ids',
            'queue_submission_deltas'
        )
        and (prosecdef or proname = 'append_event_log')
),

defaults as materialized (
    select d.defaclrole as owner, d.defaclobjtype::text as default_kind, a.grantee, a.privilege_type,
        'IN SCHEMA ' || nullif(d.defaclnamespace, 0)::regnamespace || ' ' as in_schema
    from pg_default_acl d, aclexplode(d.defaclacl) a
    where d.defaclnamespace in (0, (table home))
),

wide as (
    select case a.grantee when 0 then 'PUBLIC' else a.grantee::regrole::text end as role, o.kind, o.name, d.owner, d.in_schema
    from objects o
    cross join aclexplode(o.acl) a
    -- PUBLIC may run new functions by PostgreSQL's own default, which the migrations allow for.
    left join defaults d
        on (d.owner, d.default_kind, d.grantee, d.privilege_type) = (o.owner, o.default_kind, a.grantee, a.privilege_type)
            and (a.grantee <> 0 or o.kind <> 'FUNCTION')
    where not (o.is_public_view and a.privilege_type = 'SELECT')
        and case
            when a.grantee = 0 then true
            when pg_has_role(a.grantee, o.owner, 'member') then false
            -- A service that does not own the tables works through grants.
            when pg_has_role((table service), a.grantee, 'usage') and not pg_has_role((table service), o.owner, 'usage') then false
            else d.owner is not null or o.is_secret or a.privilege_type in ('INSERT', 'UPDATE', 'DELETE', 'TRUNCATE', 'TRIGGER')
        end
),

commands (role, is_missing, command) as (
    select role, false, format('REVOKE ALL ON %s %s FROM %s;', kind, string_agg(distinct name, ', '), role)
    from wide
    group by role, kind
    union
    select role, false, format('ALTER DEFAULT PRIVILEGES FOR ROLE %s %sREVOKE ALL ON %sS FROM %s;', owner::regrole, in_schema, kind, role)
    from wide
    where owner is not null
    union
    select (table service)::regrole::text, true,
        format('GRANT ALL ON %s %s TO %s;', kind, string_agg(name, ', ' order by name), (table service)::regrole)
    from objects
    where exists (select 1 from objects where is_missing)
    group by kind
)

select role, is_missing as are_missing, string_agg(command, ' ' order by command) as commands
from commands
group by role, is_missing
order by role
