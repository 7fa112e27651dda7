-- Submits a batch, and returns a row for each item, in order. The function writes each submission, its request
-- and its outbox row; its source is ../functions/accept_submissions.sql.
--
-- Each parameter is an array with one element for each submission.

select mode, is_new from accept_submissions(
    ids => {ids}, event_ids => {intent_ids}, tenants => {tenants}, keys => {idempotency_keys},
    content_hashes => {content_hashes}, external_ids => {external_ids},
    user_ids => {user_ids}, problem_ids => {problem_ids}, contest_ids => {contest_ids}, course_ids => {course_ids},
    lanes => {lanes}, requests => {requests}, case_counts => {case_counts}, cpu_times_ms => {cpu_time_ms},
    compile_times_ms => {compile_time_ms}, submitted_ats => {submitted_at}, asked_modes => {modes},
    user_names => {user_names}, problem_names => {problem_names}, contest_names => {contest_names}
)
-- An open transaction may hold one of the keys through enqueue(). The other submissions must not wait long for it.
where (select set_config('lock_timeout', '300ms', true)) is not null
