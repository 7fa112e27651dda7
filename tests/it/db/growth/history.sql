-- Adds $size finished submissions to the objects of http/rights.sql, with all that the actors have made of them.
--
-- The oldest 100 belong to the user, problem, contest and course `old`, and were rejudged in the batch. Three quarters
-- of the others belong to the uploaded problem and the contest `busy`. The only other course is `busy`, because the
-- planner avoids the index of a column with few values.

-- No triggers: they would queue minutes of work for the actors.
set session_replication_role = replica;

create temporary table history as
select
    n, at,
    (lpad(to_hex((extract(epoch from at) * 1000)::bigint), 12, '0') || '70008' || left(md5(n::text), 15))::uuid as id,
    case when n <= 100 then 'old' else 'user' || n * 7 % ($size / 50 + 1) end as user_id,
    case when n <= 100 then 'old' when n % 4 > 0 then '$id' else 'problem' || n / 4 % 100 end as problem_id,
    case when n <= 100 then 'old' when n % 4 > 0 then 'busy' else 'contest' || n / 1000 end as contest_id,
    case when n <= 100 then 'old' else 'busy' end as course_id,
    case when n % 10 = 0 then 'contest' else 'default' end as lane,
    case when n % 3 = 0 then 'wrong_answer' else 'accepted' end as verdict
from generate_series(1, $size) n
cross join lateral (select now() - interval '13 days' + interval '10 days' * n / $size as at) times;

insert into submissions (
    id, tenant, idempotency_key, external_id, user_id, problem_id, contest_id, course_id, lane, state,
    verdict_generation, verdict_judge_id, verdict, counted_verdict, last_sequence, created_at, updated_at, judged_at
)
select
    id, 'judge', n, n, user_id, problem_id, contest_id, course_id, lane, 'judged',
    1, id, verdict, verdict, 2, at, at, at
from history;

insert into judge_requests (submission_id, generation, body, problem_version)
select h.id, 1, '{}', v.id
from history h
left join problem_versions v on v.problem_id = h.problem_id and v.number = case when n <= 200 then 1 else 2 end;

insert into outbox_events (
    event_id, aggregate_id, aggregate_sequence, generation, destination, event_type, cause, occurred_at, available_at,
    claimed_at, published_at, stream_id
)
select new_id(), id, sequence, 1, destination, event_type, cause, at, at, at, at, n || '-1'
from history
cross join lateral (
    values (1, 'judge:' || lane, 'JudgeRequested', 'submit'), (2, 'events', 'SubmissionJudged', 'verdict')
) as kinds (sequence, destination, event_type, cause);

insert into stream_marks (destination, settled_until)
select destination, now() from outbox_events group by destination
on conflict (destination) do update set settled_until = excluded.settled_until;

insert into judge_attempts (judge_id, submission_id, generation, state, started_at, finished_at, deadline_at)
select id, id, 1, 'finished', at, at, at from history;

insert into results (
    id, judge_id, submission_id, generation, disposition, body, report, via, received_at, applied_at
)
select id, id, id, 1, 'applied', '{}', '{"result": {"cases": []}}', 'callback', at, at from history;

insert into accepted_submissions (tenant, problem_id, user_id, submitted_at, submission_id, contest_id, course_id)
select 'judge', problem_id, user_id, at, id, contest_id, course_id from history where verdict = 'accepted';

insert into counted_scores (
    tenant, problem_id, user_id, submission_id, submitted_at, contest_id, course_id, score, max_score
)
select 'judge', problem_id, user_id, id, at, contest_id, course_id, 1, 1 from history;

insert into submission_search (tenant, submission_id, user_id, problem_id, contest_id, language, search_text, tokens)
select 'judge', id, user_id, problem_id, contest_id, 'cpp', n, array[n] from history;

insert into names (tenant, kind, id, version, search_text)
select distinct 'judge', kind, name, 0, name
from history
cross join lateral (values ('user', user_id), ('problem', problem_id), ('contest', contest_id)) as ids (kind, name);

insert into submission_counts (tenant, day, contest_id, state, verdict, total)
select 'judge', date_bin('1 day', at, 'epoch'), contest_id, 'judged', verdict, count(*) from history group by 2, 3, 5;

update ledger set committed = committed + $size, judged = judged + $size;

delete from event_log;
insert into event_log
select n, id, 'judge', 'submission', id, 'SubmissionJudged', '{}', 2, 1, at, at from history;

insert into webhook_deliveries (endpoint_id, position, event_id, aggregate_type, aggregate_id, state)
select '$id', n, id, 'submission', id, 'delivered' from history;

insert into dead_letters (
    id, boundary, cause_class, message, submission_id, generation, created_at, resolved_at, resolved_by, resolution
)
select id, 'JudgeDispatcher', 'refused_400', '', id, 1, at, at, 'ann', 'redriven' from history where n % 3 = 0;

insert into operator_actions (id, actor, action, target, outcome, details, at)
select id, 'ann', 'submission.redrive', id, 'done', '{"tenant": "judge"}', at from history where n % 3 = 0;

-- The other submissions were rejudged in older batches of 100.
insert into rejudge_batches (id, tenant, created_by, created_at, selection, lane, open_max, item_count)
select id, 'judge', 'ann', at, '{}', 'rejudge', 1, 100 from history where n % 100 = 1 and n > 100;

insert into rejudge_items (batch_id, submission_id, state, generation, verdict_before, verdict_after)
select
    case when n <= 100 then '$id' else first_value(id) over (partition by (n - 1) / 100 order by n) end,
    id, 'judged', 1, 'accepted', verdict
from history;

-- The objects must give the actors no work, and stay while the test runs.
update rejudge_batches set state = 'done', selected_at = created_at, finished_at = created_at;
update event_replays set state = 'done', selected_at = now(), finished_at = now();
update webhook_endpoints set url = '$receiver', disabled_reason = 'manual', position = $size;
update feed_readers set position = $size;
update data_losses set searched_at = now(), acknowledged_at = now();
update submissions set updated_at = now() + interval '1 day' where lane = 'run';
update controller_state set model = '{}';
delete from instance_actors;
delete from instances;

drop table history;
reset session_replication_role;
