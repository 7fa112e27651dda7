-- Fills a database of 0.12.0 with $size judged submissions of problems with subtasks.
--
-- A join can be quadratic in one large group or in many small ones, so half of the submissions belong to the problem
-- and contest `busy`. The others belong to many problems and courses, and a grading has submitted them.

set session_replication_role = replica;

create temporary table history as
select
    n, at, md5(n::text)::uuid as id,
    case when n % 2 = 0 then n::text else 'folder-' || overlay(md5(n::text)::uuid::text placing '5' from 15) end as key,
    'user' || n / 2 % ($size / 10) as user_id,
    case when n % 2 = 0 then 'busy' else 'problem' || n / 100 end as problem_id,
    case when n % 2 = 0 then 'busy' end as contest_id,
    case when n % 2 = 1 then 'course' || n / 400 end as course_id,
    case when n % 3 = 0 then 'accepted' else 'wrong_answer' end as verdict,
    case when n % 3 = 0 then 100 else 30 end as score
from generate_series(1, $size) n
cross join lateral (select now() - interval '13 days' + interval '10 days' * n / $size as at) times;

insert into problem_versions (
    id, tenant, problem_id, number, case_count, cpu_time_ms, compile_time_ms, source_room, created_by, definition
)
select md5(problem_id || number)::uuid, 'judge', problem_id, number, 2, 2000, 10000, 65536, 'ann', '{
    "groups": [{"name": "easy", "points": 30}, {"name": "hard", "points": 70}],
    "included": {"cpp": {"files": {"grader.cpp": ""}}}
}'
from (select distinct problem_id from history) problems, generate_series(1, 2) number;

insert into submissions (
    id, tenant, idempotency_key, body_hash, content_hash, external_id, user_id, problem_id, contest_id, course_id, lane,
    state, verdict_generation, verdict_judge_id, verdict, counted_verdict, last_sequence, created_at, updated_at,
    judged_at, score, max_score, group_scores
)
select
    id, 'judge', key, sha256(key::bytea), case when n % 20 > 0 then sha256(key::bytea) end, n, user_id, problem_id,
    contest_id, course_id, 'default', 'judged', 1, id, verdict, verdict, 2, at, at, at, score, 100,
    jsonb_build_array(
        jsonb_build_object('name', 'easy', 'max_score', 30, 'score', 30),
        jsonb_build_object('name', 'hard', 'max_score', 70, 'score', score - 30)
    )
from history;

insert into submission_keys (tenant, idempotency_key, mode, submitted_at)
select 'judge', key, 'live', case when n % 4 = 0 then at - interval '1 minute' end from history;

insert into judge_requests (submission_id, generation, body, problem_version)
select id, 1, '{"judge": {"user": {"environment": {"language": "cpp"}}}}', md5(problem_id || 1)::uuid from history;

insert into judge_attempts (judge_id, submission_id, generation, state, started_at, finished_at, deadline_at)
select id, id, 1, 'finished', at, at, at from history;

insert into results (id, judge_id, submission_id, generation, disposition, body, body_hash, report, via, received_at)
select id, id, id, 1, 'applied', report::bytea, sha256(report::bytea), report::jsonb, 'callback', at
from history, (values ('{"result": {"extra": {"user": {"compileMessage": "main.cpp:1: warning"}}}}')) reports (report);

insert into outbox_events (
    event_id, aggregate_id, aggregate_sequence, generation, destination, event_type, cause, payload, published_at,
    stream_id
)
select
    id, id, 2, 1, 'events', 'SubmissionJudged', 'verdict',
    jsonb_build_object('verdict', verdict, 'score', score, 'max_score', 100), at, n || '-1'
from history;

insert into event_log
select n, id, 'judge', 'submission', id, 'SubmissionJudged', jsonb_build_object('user_id', user_id), 2, 1, at, at
from history;

insert into accepted_submissions (tenant, problem_id, user_id, submitted_at, submission_id, contest_id, course_id)
select 'judge', problem_id, user_id, at, id, contest_id, course_id from history where verdict = 'accepted';

insert into counted_scores (
    tenant, problem_id, user_id, submission_id, submitted_at, contest_id, course_id, score, max_score
)
select 'judge', problem_id, user_id, id, at, contest_id, course_id, score, 100 from history;

insert into submission_search (tenant, submission_id, user_id, problem_id, contest_id, search_text, tokens)
select 'judge', id, user_id, problem_id, contest_id, n, array[n] from history;

insert into imported_submissions (tenant, external_id, submission_id, identity_hash, result_hash)
select 'judge', n, id, n, n from history where n % 8 = 2;

insert into graded_submissions (submission_id, graded_at) select id, at from history where n % 4 = 1;

insert into operator_actions (id, actor, action, target, outcome, details, at)
select id, 'ann', 'problem.grade', problem_id, 'done', '{"tenant": "judge"}', at from history where n % 50 = 1;

insert into rejudge_batches (id, tenant, created_by, selection, lane, open_max)
select id, 'judge', 'ann', '{}', 'rejudge', 1 from history where n % 100 = 1;

insert into rejudge_items (batch_id, submission_id, state, generation, verdict_before, verdict_after)
select first_value(id) over (partition by (n - 1) / 100 order by n), id, 'judged', 1, 'accepted', verdict from history;

insert into dead_letters (id, boundary, cause_class, message, submission_id, generation)
select id, 'JudgeDispatcher', 'refused_400', '', id, 1 from history where n % 5 = 0;

insert into webhook_endpoints (id, tenant, name, url, event_types, details, secrets, position)
values (gen_random_uuid(), 'judge', 'backend', 'https://backend.example', '{}', false, '{}', $size);

insert into webhook_deliveries (endpoint_id, position, event_id, aggregate_type, aggregate_id, state)
select e.id, n, h.id, 'submission', h.id, (array['pending', 'delivered', 'parked'])[1 + n % 3]
from history h, webhook_endpoints e;

-- Retention has deleted the oldest submissions and events, but their scores stay.
insert into expired_submission_times select id, at - interval '1 minute' from history where n <= $size / 10;
delete from event_log where position <= $size / 10;
update event_log_start set position = $size / 10;
reset session_replication_role;
delete from submissions where id in (select submission_id from expired_submission_times);

drop table history;
analyze;
