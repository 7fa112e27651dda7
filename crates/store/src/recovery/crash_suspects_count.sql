-- Counts a crash of the judger against the submissions of these attempts, and returns the total of each.
--
-- `restart`: attempts that were lost in a restart
-- `failover`, `sandbox_failure`: attempts that count only after an earlier loss, whose reason is `probe`
-- `silent_judger`: the start id of the judger that the failover has replaced

insert into crash_suspects (submission_id, generation, crashes, silent_judgers)
select
    submission_id,
    generation,
    (judge_id <> all({failover}))::int,
    case when judge_id = any({failover}) then array[{silent_judger}::text] else array[]::text[] end
from judge_attempts a
where judge_id = any({restart}::uuid[] || {failover}::uuid[] || {sandbox_failure}::uuid[])
    and progress is distinct from 'pending'
    -- A job can end the judger's process before its first update has left. A judger that lives has sent it.
    and (progress is not null or judge_id <> all({sandbox_failure}))
    and (
        judge_id = any({restart})
        or exists (
            select
            from judge_attempts earlier
            where earlier.submission_id = a.submission_id
                and earlier.generation = a.generation
                and earlier.close_reason = 'probe'
            offset 0
        )
    )
on conflict (submission_id, generation) do update
set
    crashes = crash_suspects.crashes + excluded.crashes,
    silent_judgers = crash_suspects.silent_judgers || excluded.silent_judgers,
    released_at = null
returning submission_id, crashes + cardinality(silent_judgers)
