-- Public. Submits a source to an uploaded problem (the short form), and returns the submission's id. It runs with its
-- owner's rights, under the same rules as enqueue(), and needs a grant of its own.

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
