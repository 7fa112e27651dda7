-- Submits a batch, and returns a row for each item, in order. The function writes each submission, its request
-- and its outbox row; docs/schema/functions.sql has its text.
--
-- $1 to $21: arrays with one element for each submission

select mode, is_new from accept_submissions(
    ids => $1, event_ids => $2, tenants => $3, keys => $4, body_hashes => $5, content_hashes => $6,
    external_ids => $7, user_ids => $8, problem_ids => $9, contest_ids => $10, course_ids => $11, lanes => $12,
    requests => $13, case_counts => $14, cpu_times_ms => $15, compile_times_ms => $16,
    submitted_ats => $17, asked_modes => $18, user_names => $19, problem_names => $20, contest_names => $21
)
-- An open transaction may hold one of the keys through enqueue(). The other submissions must not wait long for it.
where (select set_config('lock_timeout', '300ms', true)) is not null
