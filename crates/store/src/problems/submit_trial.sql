-- Submits one solution of a problem as a shadow, and returns its id. It has no row in submission_keys, so a cutover does not
-- see it. The trigger of judge_requests takes the request's figures from the version.
--
-- $1: id for the shadow
-- $2: id for its intent
-- $3: tenant of the shadows
-- $4: problem id
-- $5: lane
-- $6: request in the short form

select add_submissions(
    cause => 'submit', ids => array[$1], event_ids => array[$2], tenants => array[$3],
    keys => array['verify:' || $1::text],
    body_hashes => array[sha256(convert_to($6, 'UTF8'))],
    content_hashes => null, external_ids => null,
    user_ids => array['problems verify'],
    problem_ids => array[$4],
    contest_ids => null, course_ids => null, lanes => array[$5], requests => array[$6],
    case_counts => null, cpu_times_ms => null, compile_times_ms => null
)
