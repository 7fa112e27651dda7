-- Ends attempts and counts their repeated finishes. An attempt that a failover has lost is recreated from its callback
-- URL.
--
-- `finish_hashes`: hashes of the finishes; null if the finish has no effect, so that only the counts change

insert into judge_attempts (
    judge_id, submission_id, generation, state, close_reason, deadline_at, finished_at, finish_hash,
    duplicate_count, conflict_count
)
select
    judge_id, submission_id, generation, state, reason, clock_timestamp(), clock_timestamp(), hash, duplicates,
    conflicts
from (
    select
        unnest({judge_ids}::uuid[]) as judge_id, unnest({submissions}::uuid[]) as submission_id,
        unnest({generations}::int[]) as generation, unnest({states}::text[]) as state,
        unnest({close_reasons}::text[]) as reason, unnest({finish_hashes}::bytea[]) as hash,
        unnest({duplicates}::int[]) as duplicates, unnest({conflicts}::int[]) as conflicts
) finish
-- The same lock order as in attempts/record_answered.sql.
order by judge_id
on conflict (judge_id) do update
set
    state = case
        when judge_attempts.state = 'finished' or excluded.finish_hash is null then judge_attempts.state
        else excluded.state
    end,
    close_reason = case
        when judge_attempts.state = 'finished' or excluded.finish_hash is null then judge_attempts.close_reason
        else excluded.close_reason
    end,
    finished_at = case
        when excluded.finish_hash is null then judge_attempts.finished_at
        else excluded.finished_at
    end,
    finish_hash = coalesce(excluded.finish_hash, judge_attempts.finish_hash),
    duplicate_count = judge_attempts.duplicate_count + excluded.duplicate_count,
    conflict_count = judge_attempts.conflict_count + excluded.conflict_count
