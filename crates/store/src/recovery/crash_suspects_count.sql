-- Counts a crash of the judger against the submissions of these attempts, and returns the total of each.
--
-- `restarted`: attempts that were lost in a restart
-- `failed_over`: attempts that were lost in a failover; they count only after an earlier loss, whose reason is `probe`
-- `silent_judger`: the start id of the judger that the failover has replaced

insert into crash_suspects (submission_id, generation, crashes, silent_judgers)
select
    submission_id,
    generation,
    (judge_id = any({restarted}))::int,
    case when judge_id = any({restarted}) then array[]::text[] else array[{silent_judger}::text] end
from judge_attempts a
-- A job can end the process before its first update has left.
where judge_id = any({restarted}::uuid[] || {failed_over}::uuid[])
    and progress is distinct from 'pending'
    and (
        judge_id = any({restarted})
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
