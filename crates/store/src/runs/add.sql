-- Adds a run and returns its id, unless the tenant or the user has too many unfinished ones. The runs without a user
-- share one, so the lane's fair order lets their tenants take turns.
--
-- $1: id for the run
-- $2: id for its intent
-- $3: tenant of the runs
-- $4: stored run
-- $5: number of cases
-- $6: time limit of a case in ms
-- $7: time limit of the compiler in ms
-- $8: maximum number of unfinished runs of a tenant
-- $9: user id, or null
-- $10: maximum number of unfinished runs of a user
-- $11: id of the problem's version, or null

select add_submissions(
    cause => 'submit', ids => array[$1], event_ids => array[$2], tenants => array[$3],
    keys => array[$1::text],
    body_hashes => array[sha256(convert_to($4, 'UTF8'))],
    content_hashes => null, external_ids => null,
    user_ids => array[coalesce($9, '(run)')],
    problem_ids => array[coalesce($11::text, '(run)')],
    contest_ids => null, course_ids => null, lanes => array['run'], requests => array[$4],
    case_counts => array[$5], cpu_times_ms => array[$6], compile_times_ms => array[$7]
)
where (
    select count(*) < $8 and count(*) filter (where user_id = $9) < $10
    from submissions
    where tenant = $3 and state in ('pending', 'judging')
)
