-- Submits one solution of a problem as a shadow, and returns its id. It has no row in submission_keys, so a cutover does not
-- see it. The trigger of judge_requests takes the request's figures from the version.
--
-- `tenant`: tenant of the shadows
-- `request`: request in the short form

select add_submissions(
    cause => 'submit', ids => array[{shadow_id}::uuid], event_ids => array[{intent_id}::uuid],
    tenants => array[{tenant}], keys => array['verify:' || {shadow_id}::text],
    content_hashes => null, external_ids => null,
    user_ids => array[{user_id}],
    problem_ids => array[{problem_id}],
    contest_ids => null, course_ids => null, lanes => array[{lane}], requests => array[{request}],
    case_counts => null, cpu_times_ms => null, compile_times_ms => null
)
