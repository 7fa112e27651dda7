-- The version that a request in the short form names; null in the long form. A trigger fills it, whoever writes the row.
alter table judge_requests add column problem_version uuid references problem_versions;

create index judge_requests_by_version on judge_requests (problem_version) where problem_version is not null;

-- @schema@ stands for the schema that is being migrated.
do $migration$ begin execute pg_catalog.replace($functions$

-- protocol::problem::stored defines the text. The figures come from the version, unless the writer gives them.
create function link_problem_version() returns trigger language plpgsql set search_path = pg_catalog, pg_temp as $$
begin
    new.problem_version := substr(new.body, 24, 36);
    if new.case_count is null then
        select case_count, cpu_time_ms, compile_time_ms into new.case_count, new.cpu_time_ms, new.compile_time_ms
        from @schema@.problem_versions where id = new.problem_version;
    end if;
    return new;
end
$$;

create trigger judge_requests_linked before insert on judge_requests
for each row when (pg_catalog.starts_with(new.body, '{"problem":{"version":"')) execute function link_problem_version();

-- The current version of a problem, for a new submission. exceeded_room is set if the source does not fit. A retry needs no room: it
-- stays the same submission when a later version has less.
create function version_to_submit(tenant text, problem_id text, key text, source_bytes integer)
returns table (id uuid, case_count integer, cpu_time_ms integer, compile_time_ms integer, exceeded_room integer)
language sql stable as $$
    select v.id, v.case_count, v.cpu_time_ms, v.compile_time_ms,
           case when $4 <= v.source_room then null
                when not exists (select from @schema@.submissions s where s.tenant in ($1, '~shadow:'::text || $1) and s.idempotency_key = $3)
                then v.source_room end
    from @schema@.problem_versions v where v.tenant = $1 and v.problem_id = $2 order by v.number desc limit 1
$$;

-- Like enqueue_argument_problems(). operations::submissions::short_form has the same rules.
create function enqueue_program_problems(language text, source text, options jsonb) returns jsonb language plpgsql stable as $$
begin
    return (
        select jsonb_agg(jsonb_build_object('argument', argument, 'path', '$.' || argument, 'rule', rule)) from (values
            ('language', case when language is null then 'must be given'
                              when language !~ '^[ -~]{1,64}$' or language ~ '["\\]'
                              then 'must be 1 to 64 ASCII characters without quotes or backslashes, such as cpp' end),
            ('source', case when source is null then 'must be given' end),
            ('options', case when jsonb_typeof(options) <> 'object' then 'must be an object'
                             when exists (select from jsonb_each(options) where key !~ '^[A-Za-z][A-Za-z0-9_]*$' or not (
                                 jsonb_typeof(value) in ('string', 'boolean') or value::text ~ '^-?[0-9]{1,15}([.]0+)?$'))
                             then 'must map names of letters and digits to texts, booleans or whole numbers of up to 15 digits'
                             when octet_length(@schema@.enqueue_options_text(options)) > 512
                             then 'must have at most 512 bytes as compact JSON' end)
        ) as problem (argument, rule)
        where rule is not null
    );
end
$$;

-- Compact and sorted, with 1 for 1.0; null if there are none.
create function enqueue_options_text(options jsonb) returns text language sql immutable as $$
    select '{' || string_agg(to_json(key)::text || ':' || regexp_replace(value::text, '[.]0+$', ''), ',' order by key collate "C") || '}'
    from jsonb_each(options)
$$;

-- operations::submissions::display_name has the same rule. The class holds control characters and Unicode's white space.
create function repaired_name(name text) returns text language sql immutable as $$
    select nullif(rtrim(left(normalize(ltrim(regexp_replace(
        name, '[\u0001-\u0020\u007f-\u00a0\u1680\u2000-\u200a\u2028\u2029\u202f\u205f\u3000]+', ' ', 'g'))), 200)), '')
$$;
grant execute on function repaired_name to public;

create or replace function enqueue_with_options(
    request text, user_id text, problem_id text, idempotency_key text, tenant text, external_id text, contest_id text, course_id text,
    lane text, submitted_at timestamptz, mode text, user_name text, problem_name text, contest_name text
) returns uuid language plpgsql set search_path = pg_catalog, pg_temp as $$
declare
    id uuid;
begin
    perform set_config('judge_relay.enqueue_options', jsonb_strip_nulls(jsonb_build_object(
        'submitted_at', submitted_at, 'mode', mode, 'user_name', @schema@.repaired_name(user_name),
        'problem_name', @schema@.repaired_name(problem_name), 'contest_name', @schema@.repaired_name(contest_name)))::text, true);
    id := @schema@.enqueue(request, user_id, problem_id, idempotency_key, tenant, external_id, contest_id, course_id, lane);
    perform set_config('judge_relay.enqueue_options', '', true);
    return id;
end
$$;

-- Submits in the short form. It runs with its owner's rights, under the same rules as enqueue().
create function enqueue_source(
    problem_id text, user_id text, language text, source text, idempotency_key text,
    tenant text default 'default', external_id text default null, contest_id text default null, course_id text default null,
    lane text default null, submitted_at timestamptz default null, mode text default null, user_name text default null,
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

    -- The hashes cover only what the caller sent: the text with the nil version.
    request := format(
        '{"problem":{"version":"00000000-0000-0000-0000-000000000000"},'
        '"judge":{"user":{"environment":{"language":%s%s},"source":{"type":"direct","content":%s}}}}',
        to_json(language), ',"options":' || @schema@.enqueue_options_text(options), content);
    new.body_hash := @schema@.enqueue_hash(new, request);
    new.content_hash := new.body_hash;
    outcome := @schema@.enqueue_accept(new, overlay(request placing version.id::text from 24), @schema@.new_id(), submitted_at, mode,
                                       @schema@.repaired_name(user_name), @schema@.repaired_name(problem_name), contest_name);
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

$functions$, '@schema@', pg_catalog.quote_ident(pg_catalog.current_schema())); end $migration$;
