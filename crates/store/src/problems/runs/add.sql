-- Adds a run and returns its id, unless the tenant or the user has too many unfinished ones. The runs without a user
-- share one, so the lane's fair order lets their tenants take turns.
--
-- `tenant`: tenant of the runs
-- `text`: stored run
-- `case_time_ms`: time limit of a case in ms
-- `compile_time_ms`: time limit of the compiler in ms
-- `open_max`: maximum number of unfinished runs of a tenant
-- `open_of_user_max`: maximum number of unfinished runs of a user

select add_submissions(
    cause => 'submit', ids => array[{run_id}::uuid], event_ids => array[{intent_id}::uuid], tenants => array[{tenant}],
    keys => array[{run_id}::text],
    content_hashes => null, external_ids => null,
    user_ids => array[coalesce({user_id}, '(run)')],
    problem_ids => array[coalesce({problem_version}::text, '(run)')],
    contest_ids => null, course_ids => null, lanes => array['run'], requests => array[{text}],
    case_counts => array[{case_count}::int], cpu_times_ms => array[{case_time_ms}::int],
    compile_times_ms => array[{compile_time_ms}::int]
)
where (
    select count(*) < {open_max} and count(*) filter (where user_id = {user_id}) < {open_of_user_max}
    from submissions
    where tenant = {tenant} and state in ('pending', 'judging')
)
