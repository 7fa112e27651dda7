-- Confirms for the next minute that jobs wait in the judger: neither their deadline nor their time since a later job
-- overtook them runs before then. A short wait costs no write.
--
-- `pending` is heng's word for a job that waits in a judger. `progress_at` stays null, because the job has not started.
--
-- `undelivered`: jobs whose result keeps failing. They are confirmed only for a while, because a proxy may refuse a
-- result for the program's output that it quotes, and such jobs must not fill the in-flight cap.

update judge_attempts
set
    state = 'accepted',
    progress = coalesce(progress, 'pending'),
    deadline_at = greatest(deadline_at, clock_timestamp() + interval '1 minute'),
    overtaken_at = case when overtaken_at is not null then clock_timestamp() + interval '1 minute' end
where judge_id = any(array(
    select judge_id
    from judge_attempts
    where judge_id = any({waiting}::uuid[] || {undelivered}::uuid[])
        and (judge_id <> all({undelivered}) or progress_at > clock_timestamp() - interval '5 minutes')
        and state in ('accepted', 'ambiguous')
        and (
            least(deadline_at, overtaken_at) < clock_timestamp() + interval '30 seconds'
            or state = 'ambiguous'
            or progress is null and started_at < clock_timestamp() - interval '5 seconds'
        )
    for no key update skip locked
))
    and (select set_config('synchronous_commit', 'off', true)) is not null
