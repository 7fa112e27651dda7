-- Adds two contests, and a finished rejudge of each. Every user has made ten submissions, and the ten newest of each
-- contest are for a problem of their own.

set session_replication_role = replica;

insert into submissions (
    id, tenant, idempotency_key, user_id, problem_id, contest_id, lane, state,
    verdict_generation, verdict, counted_verdict, last_sequence, judged_at
)
select
    lpad((size + n)::text, 32, '0')::uuid, '$tenant', contest || n, contest || n % (size / 10),
    case when n > size - 10 then contest else 'common' end, contest, 'default', 'judged',
    1, 'accepted', 'accepted', 2, now()
from (values ('small', 200), ('large', 4000)) as contests (contest, size), generate_series(1, size) n;

insert into judge_requests (submission_id, generation, body) select id, 1, '{}' from submissions;

insert into rejudge_batches (
    id, tenant, reason, created_by, selection, lane, open_max, state, selected_at, finished_at, item_count
)
select md5(contest_id)::uuid, '$tenant', contest_id, 'ann', '{}', 'rejudge', 1, 'done', now(), now(), count(*)
from submissions
group by contest_id;

insert into rejudge_items (batch_id, submission_id, state, generation, verdict_before, verdict_after)
select md5(contest_id)::uuid, id, 'judged', 1, 'wrong_answer', verdict from submissions;

reset session_replication_role;
