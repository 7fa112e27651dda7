-- @schema@ stands for the schema that is being migrated.
do $migration$ begin execute pg_catalog.replace($functions$

-- Takes submissions from the API and from enqueue(): decides their modes, writes the new ones and notes their display names.
-- Returns a row for each item. The rules of add_submissions() about functions and operators apply here too.
create function accept_submissions(
    ids uuid[], event_ids uuid[], tenants text[], keys text[], body_hashes bytea[], content_hashes bytea[],
    external_ids text[], user_ids text[], problem_ids text[], contest_ids text[], course_ids text[], lanes text[],
    requests text[], case_counts integer[], cpu_times_ms integer[], compile_times_ms integer[],
    submitted_ats timestamptz[], asked_modes text[], user_names text[], problem_names text[], contest_names text[]
) returns table (mode text, is_new boolean) language plpgsql rows 10 as $$
declare
    decided record := @schema@.decide_modes(tenants, lanes, keys, user_ids, contest_ids, submitted_ats, asked_modes);
    added constant uuid[] := array(select @schema@.add_submissions(
        'submit'::text, ids, event_ids, decided.tenants, keys, body_hashes, content_hashes, external_ids, user_ids, problem_ids,
        contest_ids, course_ids, decided.lanes, requests, case_counts, cpu_times_ms, compile_times_ms));
begin
    if pg_catalog.array_to_string(array[user_names, problem_names, contest_names], ''::text) <> ''::text then
        perform @schema@.note_names(pg_catalog.array_agg(tenant), pg_catalog.array_agg(kind), pg_catalog.array_agg(named.id),
                                    pg_catalog.array_agg(name))
        from unnest(ids, tenants, user_ids, problem_ids, contest_ids, user_names, problem_names, contest_names)
            as item (id, tenant, user_id, problem_id, contest_id, user_name, problem_name, contest_name)
        cross join lateral (values ('user', user_id, user_name), ('problem', problem_id, problem_name), ('contest', contest_id, contest_name))
            as named (kind, id, name)
        where item.id = any(added) and name is not null;
    end if;
    return query select item.mode, item.id = any(added) from unnest(ids, decided.modes) as item (id, mode);
end
$$;

-- Triggers on the tables need our schema in the search path. The dispatcher reads the number of cases and the limits from the
-- request. enqueue_insert() stays for calls that run during this migration.
create function enqueue_accept(
    s @schema@.submissions, request text, event uuid, submitted_at timestamptz, asked_mode text, user_name text, problem_name text,
    contest_name text, out mode text, out is_new boolean
) language plpgsql
set search_path = @schema@, pg_temp set plan_cache_mode = force_generic_plan set enable_seqscan = off set jit = off as $$
begin
    select * into mode, is_new from @schema@.accept_submissions(
        array[s.id], array[event], array[s.tenant], array[s.idempotency_key], array[s.body_hash], array[s.content_hash],
        array[s.external_id], array[s.user_id], array[s.problem_id], array[s.contest_id], array[s.course_id], array[s.lane],
        array[request], null::integer[], null::integer[], null::integer[],
        array[submitted_at], array[asked_mode], array[user_name], array[problem_name], array[contest_name]);
end
$$;

-- Like enqueue_argument_problems().
create function enqueue_option_problems(s @schema@.submissions, options jsonb) returns jsonb language plpgsql stable as $$
begin
    return (
        select jsonb_agg(jsonb_build_object('argument', key, 'path', '$.' || key, 'rule', rule))
        from jsonb_each_text(options) cross join lateral (select case
            when key = 'mode' then case when value not in ('live', 'shadow') then 'must be live or shadow' end
            when key = 'submitted_at' then case when value::timestamptz not between '1970-01-01Z' and '9999-01-01Z'
                                                then 'must be a time after 1970 with its offset: 2030-01-31T20:00:00+08:00' end
            when key = 'contest_name' and s.contest_id is null then 'must come with the id of the contest'
            when length(value) > 200 then 'must have at most 200 characters'
            when value ~ '[\u0001-\u001f\u007f-\u009f]' then 'must not hold control characters'
        end) as problem (rule)
        where rule is not null
    );
end
$$;

-- It runs with its owner's rights. Only pg_catalog is searched, and our own functions are called by schema and exact types, so that
-- no other role's function or operator can be chosen.
create or replace function enqueue(
    request text, user_id text, problem_id text, idempotency_key text,
    tenant text default 'default', external_id text default null, contest_id text default null, course_id text default null,
    lane text default null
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
    new.body_hash := @schema@.enqueue_hash(new, request);

    select * into canonical, problems from @schema@.enqueue_read_request(request);
    problems := coalesce(problems, '[]') || coalesce(@schema@.enqueue_argument_problems(new), '[]');
    if options is not null then
        problems := problems || coalesce(@schema@.enqueue_option_problems(new, options), '[]');
    end if;
    if problems <> '[]' then
        -- An earlier version, which checked less, may have accepted this very call.
        select * into known from @schema@.submissions s where s.tenant = new.tenant and s.idempotency_key = new.idempotency_key;
        if known.body_hash = new.body_hash and not starts_with(new.tenant, '~shadow:') then
            return known.id;
        end if;
        problems := jsonb_path_query_array(problems, '$[0 to 499]');
        raise exception using errcode = 'invalid_parameter_value',
            message = (select string_agg(coalesce(argument, nullif(path, '$.request'), 'request') || ' ' || rule, '; ')
                       from jsonb_to_recordset(problems) as problem (argument text, path text, rule text)),
            detail = (select jsonb_agg(problem - 'argument') from jsonb_array_elements(problems) as problem);
    end if;
    new.content_hash := @schema@.enqueue_hash(new, canonical);

    outcome := @schema@.enqueue_accept(new, canonical, @schema@.new_id(), (options ->> 'submitted_at')::timestamptz, options ->> 'mode',
                                       options ->> 'user_name', options ->> 'problem_name', options ->> 'contest_name');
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
    if known.content_hash = new.content_hash or known.body_hash = new.body_hash or (known.content_hash is null and exists (
        -- A row of an earlier version: its hash shows that the other fields are the same, its text that the request is.
        select from @schema@.judge_requests r, @schema@.enqueue_read_request(r.body) stored
        where r.submission_id = known.id and r.generation = 1 and @schema@.enqueue_hash(new, r.body) = known.body_hash
          and @schema@.enqueue_hash(new, stored.canonical) = new.content_hash
    )) then
        return known.id;
    end if;
    raise exception using errcode = 'unique_violation',
        message = format('idempotency_key %s belongs to submission %s, which has another content', new.idempotency_key, known.id),
        hint = 'Use a key of its own for each submission, and the same one only to send the same again.';
end
$$;

-- The grant on the text version of enqueue() decides who may submit, so its signature cannot grow. The further arguments reach it
-- in a setting, which an error resets too. This function has the caller's rights, and enqueue() checks the values.
create function enqueue_with_options(
    request text, user_id text, problem_id text, idempotency_key text, tenant text, external_id text, contest_id text, course_id text,
    lane text, submitted_at timestamptz, mode text, user_name text, problem_name text, contest_name text
) returns uuid language plpgsql set search_path = pg_catalog, pg_temp as $$
declare
    id uuid;
begin
    perform set_config('judge_relay.enqueue_options', jsonb_strip_nulls(jsonb_build_object(
        'submitted_at', submitted_at, 'mode', mode, 'user_name', nullif(btrim(user_name), ''),
        'problem_name', nullif(btrim(problem_name), ''), 'contest_name', nullif(btrim(contest_name), '')))::text, true);
    id := @schema@.enqueue(request, user_id, problem_id, idempotency_key, tenant, external_id, contest_id, course_id, lane);
    perform set_config('judge_relay.enqueue_options', '', true);
    return id;
end
$$;
grant execute on function enqueue_with_options to public;

$functions$, '@schema@', pg_catalog.quote_ident(pg_catalog.current_schema())); end $migration$;

-- The overloads for JSON and integers get the further arguments; the migration enqueue_types explains them. The existing ones
-- would make calls ambiguous. They are renamed, not dropped, because users' views and running calls may refer to them.
do $$
declare
    schema constant text := pg_catalog.quote_ident(pg_catalog.current_schema());
    path constant text := pg_catalog.current_setting('search_path');
    overload record;
begin
    perform pg_catalog.set_config('search_path', 'pg_catalog, pg_temp', true);
    for overload in
        select oid::regprocedure as signature from pg_proc
        where pronamespace = schema::regnamespace and proname = 'enqueue' and proargtypes[0] = 'anycompatible'::regtype
    loop
        execute format('alter function %s rename to enqueue_without_options', overload.signature);
    end loop;
    for overload in
        with parameter (position, name, bit, fallback) as (
            values (1, 'request', 0, null), (2, 'user_id', 1, null), (3, 'problem_id', 2, null), (4, 'idempotency_key', 4, null),
                   (5, 'tenant', 0, '''default'''), (6, 'external_id', 8, 'null'), (7, 'contest_id', 16, 'null'),
                   (8, 'course_id', 32, 'null'), (9, 'lane', 0, 'null'), (10, 'submitted_at', 0, 'null'), (11, 'mode', 0, 'null'),
                   (12, 'user_name', 0, 'null'), (13, 'problem_name', 0, 'null'), (14, 'contest_name', 0, 'null')
        ), variant as (
            select integers, by_name, position, fallback, is_required,
                   -- Another name keeps calls by name away from an overload for calls by position.
                   case when not by_name and position = 5 then name || '_by_position' else name end as name,
                   case when position = 1 then 'anycompatible' when position = 10 then 'timestamptz' when integers & bit = 0 then 'text'
                        when by_name and position > 4 then schema || '.enqueue_' || name else 'bigint' end as type
            from generate_series(0, 63) as integers, unnest(array[true, false]) as by_name, parameter p, lateral (
                select fallback is null or integers & bit > 0 or (not by_name and exists (
                    select from parameter later where later.position > p.position and integers & later.bit > 0))
            ) as required (is_required)
            where by_name or integers >= 8
        )
        select string_agg(concat_ws(' ', name, type, case when not is_required then 'default ' || fallback end), ', '
                          order by not is_required, position) as parameters,
               string_agg(type, ', ' order by not is_required, position) as types,
               string_agg(case when type like '%.%' then format('(%s).id', name) else name end
                          || case when position = 10 then '' else '::pg_catalog.text' end, ', ' order by position) as arguments
        from variant group by integers, by_name
    loop
        execute format('create function %s.enqueue(%s) returns uuid language sql as %L',
                       schema, overload.parameters, format('select %s.enqueue_with_options(%s)', schema, overload.arguments));
        execute format('grant execute on function %s.enqueue(%s) to public', schema, overload.types);
    end loop;
    perform set_config('search_path', path, true);
end
$$;
