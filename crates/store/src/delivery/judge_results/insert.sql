-- Stores finishes with their bodies and reports.
--
-- `ids`: ids for the results
-- `reasons`: reasons of system errors
-- `bodies`: bodies as received
-- `reports`: sanitised reports
-- `age_ms`: ms since each arrived
-- `verdict_orders`: verdict orders, separated by commas

insert into results (
    id, judge_id, submission_id, generation, disposition, reason, body, report, via, received_at, verdict_order
)
select
    id, judge_id, submission_id, generation, disposition, reason, body, report::jsonb, via,
    clock_timestamp() - age_ms * interval '1 ms',
    string_to_array(nullif(verdict_order, ''), ',')
from (
    select
        unnest({ids}::uuid[]) as id, unnest({judge_ids}::uuid[]) as judge_id,
        unnest({submissions}::uuid[]) as submission_id, unnest({generations}::int[]) as generation,
        unnest({dispositions}::text[]) as disposition, unnest({reasons}::text[]) as reason,
        unnest({bodies}::bytea[]) as body, unnest({reports}::text[]) as report, unnest({arrived_via}::text[]) as via,
        unnest({age_ms}::int[]) as age_ms, unnest({verdict_orders}::text[]) as verdict_order
) result
