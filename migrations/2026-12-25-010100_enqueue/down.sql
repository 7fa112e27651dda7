create or replace function enqueue(
    request text, user_id text, problem_id text, idempotency_key text,
    tenant text default 'default', external_id text default null, contest_id text default null, course_id text default null,
    lane text default null
) returns uuid language plpgsql security definer as $$
#variable_conflict use_column
declare
    in_lane text := coalesce(enqueue.lane, case when enqueue.contest_id is null then 'default' else 'contest' end);
    problems text;
    hash bytea;
    submission uuid := new_id();
    tag bigint;
    known record;
begin
    select string_agg(problem, '; ') into problems from unnest(array[
        case when enqueue.request is null then 'request must be given' else request_problem(enqueue.request) end,
        case when enqueue.user_id is null then 'user_id must be given' else id_problem('user_id', enqueue.user_id) end,
        case when enqueue.problem_id is null then 'problem_id must be given' else id_problem('problem_id', enqueue.problem_id) end,
        case when enqueue.tenant is null then 'tenant must be given' else id_problem('tenant', enqueue.tenant) end,
        id_problem('external_id', enqueue.external_id),
        id_problem('contest_id', enqueue.contest_id),
        id_problem('course_id', enqueue.course_id),
        case when coalesce(enqueue.idempotency_key, '') !~ '^[!-~]{1,255}$'
             then 'idempotency_key must be 1 to 255 visible ASCII characters' end,
        case when not exists (select 1 from lanes where name = in_lane)
             then 'lane must be one of the lanes: ' || (select string_agg(name, ', ' order by position) from lanes) end
    ]) as problem;
    if problems is not null then
        raise exception using errcode = 'invalid_parameter_value', message = problems;
    end if;

    hash := sha256('judge-relay submission 1'::bytea || hashed_field(enqueue.problem_id) || hashed_field(enqueue.user_id)
                   || hashed_field(enqueue.contest_id) || hashed_field(enqueue.course_id) || hashed_field(in_lane)
                   || hashed_field(enqueue.external_id) || hashed_field(enqueue.request));
    -- The greater of the lane's clock and the user's last tag, plus one: users take turns.
    select greatest(c.virtual_tag, coalesce(last.fair_tag, 0)) + 1 into tag
    from lane_clocks c
    left join lateral (
        select s.fair_tag from submissions s
        where s.tenant = enqueue.tenant and s.user_id = enqueue.user_id and s.lane = in_lane
        order by s.id desc limit 1
    ) last on true
    where c.lane = in_lane;

    insert into submissions (id, tenant, idempotency_key, body_hash, external_id, user_id, problem_id, contest_id, course_id, lane,
                             fair_tag)
    values (submission, enqueue.tenant, enqueue.idempotency_key, hash, enqueue.external_id, enqueue.user_id, enqueue.problem_id,
            enqueue.contest_id, enqueue.course_id, in_lane, tag)
    on conflict (tenant, idempotency_key) do nothing;
    if not found then
        select s.id, s.body_hash into known from submissions s
        where s.tenant = enqueue.tenant and s.idempotency_key = enqueue.idempotency_key;
        if known.id is null then
            raise exception using errcode = 'serialization_failure', message = 'the submission with this key has just gone: repeat the transaction';
        elsif known.body_hash <> hash then
            raise exception using errcode = 'unique_violation',
                message = format('idempotency_key %s belongs to submission %s, which has another content', enqueue.idempotency_key, known.id),
                hint = 'Use a key of its own for each submission, and the same one only to send the same again.';
        end if;
        return known.id;
    end if;
    -- Without its facts: the dispatcher reads them.
    insert into judge_requests (submission_id, generation, body) values (submission, 1, enqueue.request);
    insert into outbox_events (event_id, aggregate_id, aggregate_sequence, generation, destination, event_type, cause, fair_tag)
    values (new_id(), submission, 1, 1, 'judge:' || in_lane, 'JudgeRequested', 'submit', tag);
    return submission;
end
$$;

-- It writes with its owner's rights, so that the judge's role needs none on these tables; it finds them whatever the caller's search_path is,
-- and nobody may call it unless told so.
do $$
begin
    execute format('alter function enqueue(text, text, text, text, text, text, text, text, text) set search_path = %I, pg_temp',
                   current_schema());
end
$$;
revoke all on function enqueue(text, text, text, text, text, text, text, text, text) from public;
drop function enqueue_argument_problems, enqueue_hash, enqueue_insert, enqueue_authorise;
drop table enqueue_bindings;
alter table submissions drop column content_hash;
