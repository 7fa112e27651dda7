-- Calls accept_submissions() for one submission of enqueue() or enqueue_source(). The triggers on the tables need our
-- schema in the search path. The dispatcher reads the number of cases and the limits from the request.

create or replace function enqueue_accept(
    s @schema@.submissions, request text, event uuid, submitted_at timestamptz, asked_mode text, user_name text,
    problem_name text, contest_name text, out mode text, out is_new boolean
) language plpgsql
set search_path = @schema@, pg_temp set plan_cache_mode = force_generic_plan set enable_seqscan = off set jit = off
as $$
begin
    perform @schema@.commit_durably();
    select * into mode, is_new from @schema@.accept_submissions(
        ids => array[s.id], event_ids => array[event], tenants => array[s.tenant], keys => array[s.idempotency_key],
        content_hashes => array[s.content_hash],
        external_ids => array[s.external_id], user_ids => array[s.user_id], problem_ids => array[s.problem_id],
        contest_ids => array[s.contest_id], course_ids => array[s.course_id], lanes => array[s.lane],
        requests => array[request], case_counts => null::integer[], cpu_times_ms => null::integer[],
        compile_times_ms => null::integer[], submitted_ats => array[submitted_at], asked_modes => array[asked_mode],
        user_names => array[user_name], problem_names => array[problem_name], contest_names => array[contest_name]);
end
$$;
