-- Drops the columns that nothing reads. Submissions keep a single hash, and `is_judger` replaces the list of the
-- judge's features.

-- In the order of enqueue(), which backends may call meanwhile. With the locks, no dependent object can appear between
-- the check below and the drop.
lock table submissions, problem_versions, outbox_events, judge_attempts, results, controller_state, instances,
    actor_orders;

alter table problem_versions alter details set default '{}', alter details set not null;

alter table controller_state add column is_judger boolean;
update controller_state set is_judger = 'jobs' = any(features);

drop index judge_attempts_one_live;
alter index judge_attempts_one_live_next rename to judge_attempts_one_live;
alter table judge_attempts drop constraint judge_attempts_purpose_check;

-- Inserts must work even if one of these columns has to stay.
alter table submissions drop constraint submissions_body_hash_check, alter body_hash drop not null;
alter table results alter body_hash drop not null;
alter table actor_orders alter ordered_by drop not null;

-- A column stays if an object of the user's depends on it, and the log gets a warning. Trying to drop it wouldn't tell,
-- because PostgreSQL silently drops indexes and constraints with their column.
do $$
declare
    owner regclass;
    column_name text;
    place integer;
    dependents text;
begin
    for owner, column_name in values
        ('submissions', 'body_hash'), ('outbox_events', 'headers'), ('judge_attempts', 'purpose'),
        ('results', 'body_hash'), ('results', 'report_sanitised'), ('controller_state', 'features'),
        ('instances', 'features'), ('actor_orders', 'ordered_by')
    loop
        place := (select attnum from pg_attribute where attrelid = owner and attname = column_name);
        select string_agg(distinct coalesce(
                   (select pg_describe_object('pg_class'::regclass, ev_class, 0) from pg_rewrite
                    where d.classid = 'pg_rewrite'::regclass and oid = d.objid and rulename = '_RETURN'),
                   pg_describe_object(d.classid, d.objid, d.objsubid)), ', ')
        into dependents
        from pg_depend d
        where (d.refclassid, d.refobjid, d.refobjsubid) = ('pg_class'::regclass, owner, place)
            -- Its own default and its `not null`.
            and (d.classid, d.objid) not in (
                select tableoid, oid from pg_attrdef where adrelid = owner and adnum = place
                union all
                select tableoid, oid from pg_constraint where conrelid = owner and contype = 'n');
        if dependents is null then
            execute format('alter table %s drop column %I', owner, column_name);
        else
            perform set_config('judge_relay.warnings', concat(current_setting('judge_relay.warnings', true), format(
                E'%s is obsolete. It stays, because this depends on it: %s\n',
                pg_describe_object('pg_class'::regclass, owner, place), dependents)), true);
        end if;
    end loop;
end
$$;

-- They lose the parameter `body_hashes`. Another schema on the search path may have functions with the same names.
drop function accept_submissions(
    uuid[], uuid[], text[], text[], bytea[], bytea[], text[], text[], text[], text[], text[], text[], text[], integer[],
    integer[], integer[], timestamptz[], text[], text[], text[], text[]
);
drop function add_submissions(
    text, uuid[], uuid[], text[], text[], bytea[], bytea[], text[], text[], text[], text[], text[], text[], text[],
    integer[], integer[], integer[]
);

do $migration$ begin execute pg_catalog.replace($source$
create or replace function add_submissions(
    cause text, ids uuid[], event_ids uuid[], tenants text[], keys text[], content_hashes bytea[],
    external_ids text[], user_ids text[], problem_ids text[], contest_ids text[], course_ids text[], lanes text[],
    requests text[], case_counts integer[], cpu_times_ms integer[], compile_times_ms integer[]
) returns setof uuid language plpgsql rows 10 as $$
declare
    written_at constant timestamptz := pg_catalog.clock_timestamp();
    total constant bigint := pg_catalog.cardinality(ids);
begin
    return query
    with item as (
        select *, pg_catalog.row_number() over () as place
        from (
            select
                pg_catalog.unnest(ids) as id, pg_catalog.unnest(event_ids) as event_id,
                pg_catalog.unnest(tenants) as tenant, pg_catalog.unnest(keys) as key,
                pg_catalog.unnest(content_hashes) as content_hash,
                pg_catalog.unnest(external_ids) as external_id, pg_catalog.unnest(user_ids) as user_id,
                pg_catalog.unnest(problem_ids) as problem_id, pg_catalog.unnest(contest_ids) as contest_id,
                pg_catalog.unnest(course_ids) as course_id, pg_catalog.unnest(lanes) as lane
        ) unnested
    ), added as (
        insert into @schema@.submissions (
            id, tenant, idempotency_key, content_hash, external_id, user_id, problem_id, contest_id,
            course_id, lane, created_at
        )
        select id, tenant, key, content_hash, external_id, user_id, problem_id, contest_id,
               course_id, item.lane,
               -- The order of the items decides who solved a problem first.
               written_at - (total - place)::float8 * interval '1 microsecond'
        from item
        where item.lane = any(array(select name from @schema@.lanes))
        -- Two batches with keys in common cannot deadlock in this order.
        order by tenant collate "C", key collate "C"
        on conflict (tenant, idempotency_key) do nothing
        returning id, lane
    ), request as (
        -- The requests are large, so they pass through no other step.
        -- With several arrays, unnest is syntax for calls of pg_catalog.unnest.
        insert into @schema@.judge_requests (submission_id, generation, body, case_count, cpu_time_ms, compile_time_ms)
        select id, 1, body, case_count, cpu_time_ms, compile_time_ms
        from unnest(ids, requests, case_counts, cpu_times_ms, compile_times_ms)
            as request (id, body, case_count, cpu_time_ms, compile_time_ms)
        join added using (id)
    )
    insert into @schema@.outbox_events (
        event_id, aggregate_id, aggregate_sequence, generation, destination, event_type, cause, fair_tag
    )
    select event_id, id, 1, 1, 'judge:'::text || added.lane, 'JudgeRequested', cause, @schema@.user_tag(tenant, user_id)
    from item join added using (id)
    returning aggregate_id;
end
$$;
$source$, '@schema@', pg_catalog.quote_ident(pg_catalog.current_schema())); end $migration$;

do $migration$ begin execute pg_catalog.replace($source$
create or replace function accept_submissions(
    ids uuid[], event_ids uuid[], tenants text[], keys text[], content_hashes bytea[],
    external_ids text[], user_ids text[], problem_ids text[], contest_ids text[], course_ids text[], lanes text[],
    requests text[], case_counts integer[], cpu_times_ms integer[], compile_times_ms integer[],
    submitted_ats timestamptz[], asked_modes text[], user_names text[], problem_names text[], contest_names text[]
) returns table (mode text, is_new boolean) language plpgsql rows 10 as $$
declare
    decided record := @schema@.decide_modes(
        tenants => tenants, lanes => lanes, keys => keys, user_ids => user_ids, contest_ids => contest_ids,
        submitted_ats => submitted_ats, asked_modes => asked_modes);
    added constant uuid[] := array(select @schema@.add_submissions(
        cause => 'submit'::text, ids => ids, event_ids => event_ids, tenants => decided.tenants, keys => keys,
        content_hashes => content_hashes, external_ids => external_ids,
        user_ids => user_ids, problem_ids => problem_ids, contest_ids => contest_ids, course_ids => course_ids,
        lanes => decided.lanes, requests => requests, case_counts => case_counts, cpu_times_ms => cpu_times_ms,
        compile_times_ms => compile_times_ms));
begin
    if pg_catalog.array_to_string(array[user_names, problem_names, contest_names], ''::text) <> ''::text then
        perform @schema@.note_names(pg_catalog.array_agg(tenant), pg_catalog.array_agg(kind), pg_catalog.array_agg(named.id),
                                    pg_catalog.array_agg(name))
        from (
            select
                pg_catalog.unnest(ids) as id, pg_catalog.unnest(tenants) as tenant,
                pg_catalog.unnest(user_ids) as user_id, pg_catalog.unnest(problem_ids) as problem_id,
                pg_catalog.unnest(contest_ids) as contest_id, pg_catalog.unnest(user_names) as user_name,
                pg_catalog.unnest(problem_names) as problem_name, pg_catalog.unnest(contest_names) as contest_name
        ) item
        cross join lateral (values ('user', user_id, user_name), ('problem', problem_id, problem_name), ('contest', contest_id, contest_name))
            as named (kind, id, name)
        where item.id = any(added) and name is not null;
    end if;
    return query select item.mode, item.id = any(added) from unnest(ids, decided.modes) as item (id, mode);
end
$$;
$source$, '@schema@', pg_catalog.quote_ident(pg_catalog.current_schema())); end $migration$;

do $migration$ begin execute pg_catalog.replace($source$
create or replace function enqueue_accept(
    s @schema@.submissions, request text, event uuid, submitted_at timestamptz, asked_mode text, user_name text,
    problem_name text, contest_name text, out mode text, out is_new boolean
) language plpgsql
set search_path = @schema@, pg_temp set plan_cache_mode = force_generic_plan set enable_seqscan = off set jit = off
as $$
begin
    perform @schema@.commit_durably();
    select * into mode, is_new from @schema@.accept_submissions(
        ids => array[s.id], event_ids => array[event], tenants => array[s.tenant], keys => array[s.idempotency_key],
        content_hashes => array[s.content_hash],
        external_ids => array[s.external_id], user_ids => array[s.user_id], problem_ids => array[s.problem_id],
        contest_ids => array[s.contest_id], course_ids => array[s.course_id], lanes => array[s.lane],
        requests => array[request], case_counts => null::integer[], cpu_times_ms => null::integer[],
        compile_times_ms => null::integer[], submitted_ats => array[submitted_at], asked_modes => array[asked_mode],
        user_names => array[user_name], problem_names => array[problem_name], contest_names => array[contest_name]);
end
$$;
$source$, '@schema@', pg_catalog.quote_ident(pg_catalog.current_schema())); end $migration$;

do $migration$ begin execute pg_catalog.replace($source$
create or replace function enqueue(
    request text, user_id text, problem_id text, idempotency_key text, tenant text default 'default',
    external_id text default null, contest_id text default null, course_id text default null, lane text default null
) returns uuid language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_column
declare
    new @schema@.submissions;
    known @schema@.submissions;
    canonical text;
    problems jsonb;
    options constant jsonb := nullif(current_setting('judge_relay.enqueue_options', true), '');
    outcome record;
begin
    perform @schema@.enqueue_authorise(tenant);
    new.id := @schema@.new_id();
    new.tenant := tenant;
    new.idempotency_key := idempotency_key;
    new.user_id := user_id;
    new.problem_id := problem_id;
    new.external_id := external_id;
    new.contest_id := contest_id;
    new.course_id := course_id;
    new.lane := coalesce(lane, case when contest_id is null then 'default' else 'contest' end);

    select * into canonical, problems from @schema@.enqueue_read_request(request);
    problems := coalesce(problems, '[]') || coalesce(@schema@.enqueue_argument_problems(new), '[]');
    if options is not null then
        problems := problems || coalesce(@schema@.enqueue_option_problems(new, options), '[]');
    end if;
    if problems <> '[]' then
        problems := jsonb_path_query_array(problems, '$[0 to 499]');
        raise exception using errcode = 'invalid_parameter_value',
            message = (select string_agg(coalesce(argument, nullif(path, '$.request'), 'request') || ' ' || rule, '; ')
                       from jsonb_to_recordset(problems) as problem (argument text, path text, rule text)),
            detail = (select jsonb_agg(problem - 'argument') from jsonb_array_elements(problems) as problem);
    end if;
    new.content_hash := @schema@.enqueue_hash(new, canonical);

    outcome := @schema@.enqueue_accept(
        s => new, request => canonical, event => @schema@.new_id(),
        submitted_at => (options ->> 'submitted_at')::timestamptz, asked_mode => options ->> 'mode',
        user_name => options ->> 'user_name', problem_name => options ->> 'problem_name',
        contest_name => options ->> 'contest_name');
    if outcome.is_new then
        return new.id;
    elsif outcome.mode = 'cancelled' then
        raise exception using errcode = 'object_not_in_prerequisite_state',
            message = format('idempotency_key %s was cancelled', new.idempotency_key),
            hint = 'Whoever cancelled it has the submission judged elsewhere. To have it judged here, use a new key.';
    elsif outcome.mode = 'shadow' then
        new.tenant := '~shadow:' || new.tenant;
    end if;

    select * into known from @schema@.submissions s where s.tenant = new.tenant and s.idempotency_key = new.idempotency_key;
    if not found then
        raise exception using errcode = 'serialization_failure', message = 'the submission with this key has just gone: repeat the transaction';
    end if;
    -- A hash from the first release has the caller's notation if its request couldn't be sorted later.
    if known.content_hash = new.content_hash or known.content_hash = @schema@.enqueue_hash(new, request) then
        return known.id;
    end if;
    raise exception using errcode = 'unique_violation',
        message = format('idempotency_key %s belongs to submission %s, which has another content', new.idempotency_key, known.id),
        hint = 'Use a key of its own for each submission, and the same one only to send the same again.';
end
$$;

revoke all on function enqueue(text, text, text, text, text, text, text, text, text) from public;
$source$, '@schema@', pg_catalog.quote_ident(pg_catalog.current_schema())); end $migration$;

do $migration$ begin execute pg_catalog.replace($source$
create or replace function enqueue_source(
    problem_id text, user_id text, language text, source text, idempotency_key text, tenant text default 'default',
    external_id text default null, contest_id text default null, course_id text default null, lane text default null,
    submitted_at timestamptz default null, mode text default null, user_name text default null,
    problem_name text default null, contest_name text default null, options jsonb default null
) returns uuid language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
declare
    new @schema@.submissions;
    known @schema@.submissions;
    content constant text := to_json(source);
    source_bytes constant integer := octet_length(content) - 2;
    problems jsonb;
    request text;
    version record;
    outcome record;
begin
    perform @schema@.enqueue_authorise(tenant);
    new.id := @schema@.new_id();
    new.tenant := tenant;
    new.idempotency_key := idempotency_key;
    new.user_id := user_id;
    new.problem_id := problem_id;
    new.external_id := external_id;
    new.contest_id := contest_id;
    new.course_id := course_id;
    new.lane := coalesce(lane, case when contest_id is null then 'default' else 'contest' end);
    options := nullif(options, 'null');
    contest_name := @schema@.repaired_name(contest_name);

    problems := coalesce(@schema@.enqueue_program_problems(language, source, options), '[]')
        || coalesce(@schema@.enqueue_argument_problems(new), '[]')
        || coalesce(@schema@.enqueue_option_problems(new, jsonb_strip_nulls(jsonb_build_object(
               'submitted_at', submitted_at, 'mode', mode, 'contest_name', contest_name))), '[]');
    if problems = '[]' then
        select * into version from @schema@.version_to_submit(tenant, problem_id, idempotency_key, source_bytes);
        if not found then
            problems := jsonb_build_array(jsonb_build_object('argument', 'problem_id', 'path', '$.problem_id', 'rule',
                'must name an uploaded problem of this tenant; upload it with `judge-relay problems upload`'));
        elsif version.exceeded_room is not null then
            problems := jsonb_build_array(jsonb_build_object('argument', 'source', 'path', '$.source', 'rule', format(
                'must have at most %s bytes as JSON text, the room that this problem leaves in a request (it has %s)',
                version.exceeded_room, source_bytes)));
        end if;
    end if;
    if problems <> '[]' then
        raise exception using errcode = 'invalid_parameter_value',
            message = (select string_agg(argument || ' ' || rule, '; ') from jsonb_to_recordset(problems) as problem (argument text, rule text)),
            detail = (select jsonb_agg(problem - 'argument') from jsonb_array_elements(problems) as problem);
    end if;

    -- The hash covers only what the caller sent: the text with the nil version.
    request := format(
        '{"problem":{"version":"00000000-0000-0000-0000-000000000000"},'
        '"judge":{"user":{"environment":{"language":%s%s},"source":{"type":"direct","content":%s}}}}',
        to_json(language), ',"options":' || @schema@.enqueue_options_text(options), content);
    new.content_hash := @schema@.enqueue_hash(new, request);
    outcome := @schema@.enqueue_accept(
        s => new, request => overlay(request placing version.id::text from 24), event => @schema@.new_id(),
        submitted_at => submitted_at, asked_mode => mode, user_name => @schema@.repaired_name(user_name),
        problem_name => @schema@.repaired_name(problem_name), contest_name => contest_name);
    if outcome.is_new then
        return new.id;
    elsif outcome.mode = 'cancelled' then
        raise exception using errcode = 'object_not_in_prerequisite_state',
            message = format('idempotency_key %s was cancelled', new.idempotency_key),
            hint = 'Whoever cancelled it has the submission judged elsewhere. To have it judged here, use a new key.';
    elsif outcome.mode = 'shadow' then
        new.tenant := '~shadow:' || new.tenant;
    end if;

    select * into known from @schema@.submissions s where s.tenant = new.tenant and s.idempotency_key = new.idempotency_key;
    if not found then
        raise exception using errcode = 'serialization_failure', message = 'the submission with this key has just gone: repeat the transaction';
    elsif known.content_hash = new.content_hash then
        return known.id;
    end if;
    raise exception using errcode = 'unique_violation',
        message = format('idempotency_key %s belongs to submission %s, which has another content', new.idempotency_key, known.id),
        hint = 'Use a key of its own for each submission, and the same one only to send the same again.';
end
$$;

revoke all on function enqueue_source from public;
$source$, '@schema@', pg_catalog.quote_ident(pg_catalog.current_schema())); end $migration$;

do $migration$ begin execute pg_catalog.replace($source$
create or replace function version_to_submit(tenant text, problem_id text, key text, source_bytes integer)
returns table (id uuid, case_count integer, cpu_time_ms integer, compile_time_ms integer, exceeded_room integer)
language sql stable as $$
    select v.id, v.case_count, v.cpu_time_ms, v.compile_time_ms,
           case when $4 <= v.source_room then null
                when (select is_judger from @schema@.controller_state) then null
                when not exists (select from @schema@.submissions s where s.tenant in ($1, '~shadow:'::text || $1) and s.idempotency_key = $3)
                then v.source_room end
    from @schema@.problem_versions v where v.tenant = $1 and v.problem_id = $2 order by v.number desc limit 1
$$;
$source$, '@schema@', pg_catalog.quote_ident(pg_catalog.current_schema())); end $migration$;
