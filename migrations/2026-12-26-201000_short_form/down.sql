-- @schema@ stands for the schema that is being migrated.
do $migration$ begin execute pg_catalog.replace($functions$

create or replace function enqueue_with_options(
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

$functions$, '@schema@', pg_catalog.quote_ident(pg_catalog.current_schema())); end $migration$;

drop trigger judge_requests_linked on judge_requests;
drop function enqueue_source, repaired_name, enqueue_options_text, enqueue_program_problems, version_to_submit, link_problem_version;
alter table judge_requests drop column problem_version;
