-- The baseline of the import: only the rows of the submissions, without checks or counters.
--
-- `lines`: lines of the bench's file

insert into plain_submissions (
    id, tenant, idempotency_key, external_id, user_id, problem_id, contest_id, lane, state, verdict,
    counted_verdict, verdict_generation, created_at, judged_at, time_max_ms, memory_max_bytes
)
select
    lpad(cell[1], 32, '0')::uuid, 'default', cell[1], cell[1], cell[2], cell[3], nullif(cell[4], ''), 'default',
    'judged', cell[5], cell[5], 1, cell[6]::timestamptz, cell[6]::timestamptz, cell[7]::bigint, cell[8]::bigint
from (select string_to_array(unnest({lines}), ',') as cell) line
