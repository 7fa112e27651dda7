-- Like body_hash, but over the request with sorted fields. body_hash is still written, because earlier versions compare it.
-- Null in their rows: a retry is then compared with the stored request.
alter table submissions add column content_hash bytea;

-- A role that is listed here, itself or through a membership, may call enqueue() for the listed tenants only.
-- regrole refuses a misspelt name and follows a renamed role.
create table enqueue_bindings (
    role regrole not null,
    tenant text collate "C" not null,
    primary key (role, tenant)
);

-- @schema@ stands for the schema that is being migrated.
do $migration$ begin execute pg_catalog.replace($functions$

-- Raises an error if the role that logged in is bound to other tenants.
create function enqueue_authorise(wanted text) returns void language plpgsql stable as $$
declare
    allowed text[];
begin
    -- Not pg_has_role: it takes a superuser for a member of every role.
    with recursive own (role) as (
        select oid from pg_roles where rolname = session_user
        union
        select m.roleid from pg_auth_members m join own on m.member = own.role
    )
    select array_agg(distinct b.tenant) into allowed from @schema@.enqueue_bindings b where b.role::oid in (select role from own);
    if wanted <> all (allowed) then
        raise exception using errcode = 'insufficient_privilege',
            message = format('role %I may not submit for tenant %L; it is bound to: %s', session_user, wanted,
                             array_to_string(allowed, ', ')),
            hint = 'Pass one of these as tenant, or have an administrator add a row to enqueue_bindings.';
    end if;
end
$$;

-- Writes the rows of a submission; false if its key is taken. Triggers on these tables need our schema in the search path, where
-- other roles may be able to create objects. So this function must call no function and no operator.
create function enqueue_insert(s @schema@.submissions, request text, event uuid, stream text) returns boolean language plpgsql
set search_path = @schema@, pg_temp as $$
begin
    insert into @schema@.submissions (id, tenant, idempotency_key, body_hash, content_hash, external_id, user_id, problem_id,
                                      contest_id, course_id, lane, fair_tag)
    values (s.id, s.tenant, s.idempotency_key, s.body_hash, s.content_hash, s.external_id, s.user_id, s.problem_id,
            s.contest_id, s.course_id, s.lane, s.fair_tag)
    on conflict (tenant, idempotency_key) do nothing;
    if not found then
        return false;
    end if;
    -- The dispatcher reads the number of cases and the limits from the text.
    insert into @schema@.judge_requests (submission_id, generation, body) values (s.id, 1, request);
    insert into @schema@.outbox_events (event_id, aggregate_id, aggregate_sequence, generation, destination, event_type, cause, fair_tag)
    values (event, s.id, 1, 1, stream, 'JudgeRequested', 'submit', s.fair_tag);
    return true;
end
$$;

-- The same hash as NewSubmission::hash_with in the service.
create function enqueue_hash(s @schema@.submissions, request text) returns bytea language plpgsql immutable as $$
begin
    return sha256('judge-relay submission 1'::bytea || @schema@.hashed_field(s.problem_id) || @schema@.hashed_field(s.user_id)
                  || @schema@.hashed_field(s.contest_id) || @schema@.hashed_field(s.course_id) || @schema@.hashed_field(s.lane)
                  || @schema@.hashed_field(s.external_id) || @schema@.hashed_field(request));
end
$$;

-- The problems of the arguments other than the request, as a list of {argument, path, rule}, or null.
create function enqueue_argument_problems(s @schema@.submissions) returns jsonb language plpgsql stable as $$
begin
    return (
        select jsonb_agg(jsonb_build_object('argument', argument, 'path', path, 'rule', rule)) from (
            select argument, path,
                   case when id is null and is_required then 'must be given'
                        when argument = 'tenant' and starts_with(id, '~shadow:')
                        then 'must not begin with ~shadow:, which is reserved for shadow rejudges'
                        else ltrim(@schema@.id_problem(''::text, id)) end
            from (values ('user_id', '$.user_id', s.user_id, true), ('problem_id', '$.problem_id', s.problem_id, true),
                         ('tenant', 'query tenant', s.tenant, true), ('external_id', '$.external_id', s.external_id, false),
                         ('contest_id', '$.scope.contest', s.contest_id, false), ('course_id', '$.scope.course', s.course_id, false)
            ) as ids (argument, path, id, is_required)
            union all
            select 'idempotency_key', 'header Idempotency-Key', 'must be 1 to 255 visible ASCII characters'
            where coalesce(s.idempotency_key, '') !~ '^[!-~]+$' or length(s.idempotency_key) > 255
            union all
            select 'lane', '$.lane', 'must be one of the lanes: ' || string_agg(name, ', ' order by position)
            from @schema@.lanes having not bool_or(name = s.lane)
        ) as problem (argument, path, rule)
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

    -- The greater of the lane's clock and the user's last tag, plus one: users take turns.
    select greatest(c.virtual_tag, coalesce(last.fair_tag, 0)) + 1 into new.fair_tag
    from @schema@.lane_clocks c
    left join lateral (
        select s.fair_tag from @schema@.submissions s
        where s.tenant = new.tenant and s.user_id = new.user_id and s.lane = new.lane
        order by s.id desc limit 1
    ) last on true
    where c.lane = new.lane;
    if @schema@.enqueue_insert(new, canonical, @schema@.new_id(), 'judge:' || new.lane) then
        return new.id;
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

$functions$, '@schema@', pg_catalog.quote_ident(pg_catalog.current_schema())); end $migration$;
