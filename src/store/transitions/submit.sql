-- Submits a batch. $1 to $16 are arrays with one element for each submission.
select id from add_submissions(
    cause => 'submit', ids => $1, event_ids => $2, tenants => $3, keys => $4, body_hashes => $5, content_hashes => $6,
    external_ids => $7, user_ids => $8, problem_ids => $9, contest_ids => $10, course_ids => $11, lanes => $12,
    requests => $13, case_counts => $14, cpu_times_ms => $15, compile_times_ms => $16
) id
-- An open transaction may hold one of the keys through enqueue(). The other submissions must not wait long for it.
where (select set_config('lock_timeout', '300ms', true)) is not null
