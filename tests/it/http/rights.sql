-- One object of each kind for rights.rs: a judged submission whose rejudge was parked, and an error text wherever one can be stored.
insert into submissions (id, tenant, idempotency_key, external_id, user_id, problem_id, lane, state, generation,
                         last_generation, verdict_generation, verdict_judge_id, verdict, counted_verdict, judged_at, last_sequence)
values ('$id', 'judge', '$id', 'private-data', 'private-data', 'private-data', 'default', 'parked', 2,
        2, 1, '$id', 'accepted', 'accepted', clock_timestamp(), 1);
insert into submissions (id, tenant, idempotency_key, user_id, problem_id, lane, state)
values ('$run', '~shadow:~shadow:judge', '$run', '(run)', '(run)', 'run', 'cancelled');
insert into dead_letters (id, boundary, cause_class, message, submission_id, resolved_at, resolved_by, resolution)
values ('$run', 'JudgeDispatcher', 'refused_400', 'tenant-error', '$run', clock_timestamp(), 'JudgeDispatcher', 'cancelled');
insert into judge_requests (submission_id, generation, body) values ('$id', 2, '$request');
insert into judge_attempts (judge_id, submission_id, generation, state, close_reason, answer, answered_at, deadline_at, finished_at)
select gen_random_uuid(), '$id', 2, 'closed', reason, answer, clock_timestamp(), clock_timestamp(), clock_timestamp()
from (values ('refused', 'tenant-error'), ('door', 'service-error')) as closed (reason, answer);
insert into results (id, judge_id, submission_id, generation, disposition, reason, body, report, via, received_at)
values (gen_random_uuid(), '$id', '$id', 1, 'applied', null, '{}', '{"result": {"cases": []}}', 'callback', clock_timestamp()),
       (gen_random_uuid(), gen_random_uuid(), '$id', 2, 'system_error', 'tenant-error', '', null, 'callback', clock_timestamp());
insert into dead_letters (id, boundary, cause_class, message, submission_id, generation, payload)
values ('$id', 'JudgeDispatcher', 'refused_400', 'tenant-error', '$id', 2, '$request');
insert into outbox_events (event_id, aggregate_id, aggregate_sequence, generation, destination, event_type, cause, payload,
                           quarantined_at, last_error)
values ('$id', '$id', 1, 2, 'events', 'SubmissionParked', 'parked', '{"message": "tenant-error"}', clock_timestamp(), 'tenant-error');
insert into rejudge_batches (id, tenant, reason, created_by, selection, lane, open_max, state)
values ('$id', 'judge', 'private-data', 'private-data', '{}', 'rejudge', 1, 'running');
insert into rejudge_items (batch_id, submission_id, state, message) values ('$id', '$id', 'failed', 'tenant-error');
insert into event_replays (id, tenant, reason, created_by, selection, from_at, until_at)
values ('$id', 'judge', 'private-data', 'private-data', '{}', '2020-01-01', clock_timestamp());
insert into event_log
select position + 1, '$id', 'judge', 'submission', '$id', 'SubmissionJudged', '{"external_id": "private-data"}', 1, 1, '2020-01-01', '2020-01-01'
from event_log_head;
insert into disqualifications (id, tenant, user_id, contest_id, course_id, reason, created_by)
values ('$id', 'judge', '$id', '', '', 'private-data', 'private-data');
insert into feed_readers (tenant, name, position) values ('judge', 'private-data-$id', 0);
insert into api_tokens (token_hash, name, tenant, role) values (sha256('$id'), 'private-data-$id', 'judge', 'client');
update webhook_endpoints set deleted_at = clock_timestamp() where deleted_at is null;
insert into webhook_endpoints (id, tenant, name, url, event_types, details, secrets, position, disabled_reason)
values ('$id', 'judge', '$id', 'https://judge.example/tenant-error', '{*}', false, '[]', 0, null),
       (gen_random_uuid(), 'judge', 'private-data', 'https://judge.example/tenant-error', '{*}', false, '[]', 0, 'gone');
insert into operator_actions (id, actor, action, target, outcome, details)
values ('$id', 'private-data', 'submission.rejudge', '$id', 'done', '{"tenant": "judge"}');
insert into data_losses (id, after_number, is_confirmed) select '$id', count(*), true from data_losses;
insert into missing_submissions values ('$id', '$id', 'events', 'judge', 'private-data'),
                                       (gen_random_uuid(), '$id', 'events', null, 'service-error');

insert into problem_versions (id, tenant, problem_id, number, created_by, case_count, cpu_time_ms, compile_time_ms, source_room, definition)
values ('$id', 'judge', '$id', 1, 'private-data', 1, 1000, 1000, 1000, jsonb_build_object('data', repeat('0', 64)) || '{
    "limits": {"time_ms": 1000, "memory_mib": 64, "output_mib": 8}, "time_percent": {}, "policy": "all", "cases": ["private-data"],
    "judging": "heng_comparison", "solutions": [], "skipped_solutions": []
}');
insert into problem_versions (id, tenant, problem_id, number, created_by, case_count, cpu_time_ms, compile_time_ms, source_room, definition)
select gen_random_uuid(), tenant, problem_id, 2, created_by, 1, 1000, 1000, 1000, definition || '{"policy": "fuse"}'
from problem_versions where id = '$id';
insert into problem_files (id, tenant, sha256, bytes) values ('$id', 'judge', repeat('0', 64), length('$zip') / 2) on conflict do nothing;
insert into problem_file_chunks select id, 0, decode('$zip', 'hex') from problem_files where id = '$id';
insert into problem_version_files
select v.id, f.id from problem_versions v, problem_files f where v.problem_id = '$id' and f.sha256 = repeat('0', 64);
insert into gradings (tenant, course_id, contest_id, problem_id) values ('judge', '', '', '$id');
insert into hand_ins (tenant, course_id, contest_id, problem_id, user_id, submission_id, graded_at, details)
values ('judge', '', '', '$id', 'private-data', '$id', clock_timestamp(), '{
    "platform": "moodle", "is_anonymous": false, "hand_in": {"student": "private-data", "user": "private-data", "number": 1}
}');
insert into verifications (id, version_id, is_checker_only, started_by, deadline_at, finished_at, plan)
values ('$id', '$id', false, 'private-data', clock_timestamp(), clock_timestamp(), '{
    "lane": "rejudge", "time_rule": {"percent": 500, "resolution_ms": 1000}, "skipped": [],
    "warnings": ["tenant-error"],
    "entries": [{
        "stage": "measure", "index": 0, "path": "a.py", "label": "accepted", "language": "python", "options": {},
        "ending": {"has_passed_all_cases": true, "has_checker_failed": false, "trial": {
            "path": "a.py", "language": "python", "expected": "accepted", "verdict": "accepted", "agrees": true,
            "time_ms": 500, "time_limit_ms": 1000, "submission_id": "$id"
        }}
    }]
}');

delete from instances;
insert into instances (instance_id, hostname, version, troubles)
values ('$id', 'pod', 'test', '[{"cause": "postgres_error", "detail": "service-error"}]');
insert into instance_actors (instance_id, drills, actors) values ('$id', true, '[{
    "name": "OutboxPoller", "state": "failing", "waits_for": "work", "hindrance": "service-error", "restarts": 1, "consecutive_errors": 9,
    "last_failure": {"kind": "panic", "text": "service-error", "at": "2020-01-01T00:00:00Z"},
    "last_pass": {"outcome": "error", "error": "service-error", "at": "2020-01-01T00:00:00Z"}
}]');
update controller_state set model = '{"requests": {"fault": {"state": "rejecting", "cause": "service-error"}}}';
update controller_reports set error = 'service-error';
