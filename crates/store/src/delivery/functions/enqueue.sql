-- Public. Submits a request in the long form from inside the back end's own transaction, and returns the submission's
-- id. It has the same keys and rules as the HTTP API. enqueue_overloads.sql has the overloads for JSON, integers and
-- further arguments.
--
-- It runs with its owner's rights, so the caller needs none on the tables, and the grant on this signature decides who
-- may submit. It searches only pg_catalog, and calls our functions by schema and exact types, so that no other role's
-- function or operator can be chosen.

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
