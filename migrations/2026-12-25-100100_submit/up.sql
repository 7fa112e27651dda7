-- @schema@ stands for the schema that is being migrated.
do $migration$ begin execute pg_catalog.replace($functions$

-- Start-time fair queueing: users take turns. The tag of a user's nth new submission follows the greater of the lane's clock and
-- the user's last tag. It returns a table so that PostgreSQL inlines it.
create function next_fair_tag(clock bigint, tenant text, user_id text, lane text, nth bigint) returns table (fair_tag bigint)
language sql stable as $$
    select greatest(clock, (select s.fair_tag from @schema@.submissions s
                            where s.tenant = $2 and s.user_id = $3 and s.lane = $4 order by s.id desc limit 1)) + nth
$$;

-- The transition "submit", for the API, enqueue() and shadow rejudges: writes submissions, their requests and their first intents.
-- Returns the ids of those that were written; the others have a key that is taken or a lane that does not exist.
--
-- enqueue() runs it with the owner's rights and with our schema in the search path, where other roles may be able to create objects.
-- So functions are called by schema, and operators only with the exact types of a built-in one.
create function add_submissions(
    cause text, ids uuid[], event_ids uuid[], tenants text[], keys text[], body_hashes bytea[], content_hashes bytea[],
    external_ids text[], user_ids text[], problem_ids text[], contest_ids text[], course_ids text[], lanes text[],
    requests text[], case_counts integer[], cpu_times_ms integer[], compile_times_ms integer[]
) returns setof uuid language plpgsql rows 10 as $$
declare
    written_at constant timestamptz := pg_catalog.clock_timestamp();
    total constant bigint := pg_catalog.cardinality(ids);
begin
    return query
    with item as (
        -- With several arrays, unnest is syntax for calls of pg_catalog.unnest.
        select *, pg_catalog.row_number() over (partition by tenant collate "C", user_id collate "C", lane collate "C" order by place) as nth
        from unnest(ids, event_ids, tenants, keys, body_hashes, content_hashes, external_ids, user_ids, problem_ids, contest_ids,
                    course_ids, lanes) with ordinality
            as item (id, event_id, tenant, key, body_hash, content_hash, external_id, user_id, problem_id, contest_id, course_id, lane, place)
    ), clock as materialized (
        select lane, virtual_tag from @schema@.lane_clocks where lane = any(array(select distinct lane from item))
    ), added as (
        insert into @schema@.submissions (id, tenant, idempotency_key, body_hash, content_hash, external_id, user_id, problem_id,
                                          contest_id, course_id, lane, fair_tag, created_at)
        select id, tenant, key, body_hash, content_hash, external_id, user_id, problem_id, contest_id, course_id, item.lane, fair_tag,
               -- The order of the items decides who solved a problem first.
               written_at - (total - place)::float8 * interval '1 microsecond'
        from item join clock on clock.lane = item.lane
        cross join lateral @schema@.next_fair_tag(virtual_tag, tenant, user_id, item.lane, nth)
        -- Two batches with keys in common cannot deadlock in this order.
        order by tenant collate "C", key collate "C"
        on conflict (tenant, idempotency_key) do nothing
        returning id, lane, fair_tag
    ), request as (
        -- The requests are large, so they pass through no other step.
        insert into @schema@.judge_requests (submission_id, generation, body, case_count, cpu_time_ms, compile_time_ms)
        select id, 1, body, case_count, cpu_time_ms, compile_time_ms
        from unnest(ids, requests, case_counts, cpu_times_ms, compile_times_ms) as request (id, body, case_count, cpu_time_ms, compile_time_ms)
        join added using (id)
    )
    insert into @schema@.outbox_events (event_id, aggregate_id, aggregate_sequence, generation, destination, event_type, cause, fair_tag)
    select event_id, id, 1, 1, 'judge:'::text || added.lane, 'JudgeRequested', cause, fair_tag
    from item join added using (id)
    returning aggregate_id;
end
$$;

-- False if the key is taken. Triggers on the tables need our schema in the search path. The dispatcher reads the number of cases
-- and the limits from the request. `stream` follows from the lane; calls that run during this migration still pass it.
create or replace function enqueue_insert(s @schema@.submissions, request text, event uuid, stream text) returns boolean
language plpgsql set search_path = @schema@, pg_temp set plan_cache_mode = force_generic_plan set enable_seqscan = off set jit = off as $$
begin
    perform @schema@.add_submissions(
        'submit'::text, array[s.id], array[event], array[s.tenant], array[s.idempotency_key], array[s.body_hash], array[s.content_hash],
        array[s.external_id], array[s.user_id], array[s.problem_id], array[s.contest_id], array[s.course_id], array[s.lane],
        array[request], null::integer[], null::integer[], null::integer[]);
    return found;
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
