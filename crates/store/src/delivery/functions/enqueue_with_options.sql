-- Passes the further arguments of the overloads to enqueue(). The grant on the text version of enqueue() decides who
-- may submit, so its signature cannot grow. The arguments reach it in a setting, which an error resets too. This
-- function has the caller's rights, and enqueue() checks the values.

create or replace function enqueue_with_options(
    request text, user_id text, problem_id text, idempotency_key text, tenant text, external_id text, contest_id text,
    course_id text, lane text, submitted_at timestamptz, mode text, user_name text, problem_name text, contest_name text
) returns uuid language plpgsql set search_path = pg_catalog, pg_temp as $$
declare
    id uuid;
begin
    perform set_config('judge_relay.enqueue_options', jsonb_strip_nulls(jsonb_build_object(
        'submitted_at', submitted_at, 'mode', mode, 'user_name', @schema@.repaired_name(user_name),
        'problem_name', @schema@.repaired_name(problem_name), 'contest_name', @schema@.repaired_name(contest_name)))::text, true);
    id := @schema@.enqueue(
        request => request, user_id => user_id, problem_id => problem_id, idempotency_key => idempotency_key,
        tenant => tenant, external_id => external_id, contest_id => contest_id, course_id => course_id, lane => lane);
    perform set_config('judge_relay.enqueue_options', '', true);
    return id;
end
$$;

grant execute on function enqueue_with_options to public;
