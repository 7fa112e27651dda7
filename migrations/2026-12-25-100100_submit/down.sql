-- @schema@ stands for the schema that is being migrated.
do $migration$ begin execute pg_catalog.replace($functions$

create or replace function enqueue_insert(s @schema@.submissions, request text, event uuid, stream text) returns boolean language plpgsql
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

drop function add_submissions, next_fair_tag;
