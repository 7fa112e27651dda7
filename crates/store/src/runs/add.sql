-- Adds a run and returns its id, unless the tenant has too many unfinished ones. All runs of a tenant have the same
-- user, so the lane's fair order lets tenants take turns.
--
-- $1: id for the run
-- $2: id for its intent
-- $3: tenant of the runs
-- $4: stored run
-- $5: number of cases
-- $6: time limit of a case in ms
-- $7: time limit of the compiler in ms
-- $8: maximum number of unfinished runs

select add_submissions(
    cause => 'submit', ids => array[$1], event_ids => array[$2], tenants => array[$3],
    keys => array[$1::text],
    body_hashes => array[sha256(convert_to($4, 'UTF8'))],
    content_hashes => null, external_ids => null,
    user_ids => array['(run)'],
    problem_ids => array['(run)'],
    contest_ids => null, course_ids => null, lanes => array['run'], requests => array[$4],
    case_counts => array[$5], cpu_times_ms => array[$6], compile_times_ms => array[$7]
)
where (select count(*) from submissions where tenant = $3 and state in ('pending', 'judging')) < $8
