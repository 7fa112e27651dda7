-- Stores finishes with their bodies and reports.
--
-- $1: ids for the results
-- $2: judge ids
-- $3: submission ids
-- $4: generations
-- $5: dispositions
-- $6: reasons of system errors
-- $7: bodies as received
-- $8: their hashes
-- $9: sanitised reports
-- $10: whether sanitising changed each report
-- $11: how each arrived
-- $12: ms since each arrived
-- $13: verdict orders, separated by commas

insert into results (
    id, judge_id, submission_id, generation, disposition, reason, body, body_hash, report, report_sanitised, via,
    received_at, verdict_order
)
select
    id, judge_id, submission_id, generation, disposition, reason, body, hash, report::jsonb, sanitised, via,
    clock_timestamp() - age_ms * interval '1 ms',
    string_to_array(nullif(verdict_order, ''), ',')
from unnest(
    $1::uuid[], $2::uuid[], $3::uuid[], $4::int[], $5::text[], $6::text[], $7::bytea[], $8::bytea[], $9::text[],
    $10::bool[], $11::text[], $12::int[], $13::text[]
) as result (
    id, judge_id, submission_id, generation, disposition, reason, body, hash, report, sanitised, via, age_ms,
    verdict_order
)
