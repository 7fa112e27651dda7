-- For each user with a recent turn in a lane: the counts of `UserJobs`, unless they are all zero. The caller divides
-- the unstarted attempts into waiting and blocked ones, because thousands may be blocked.
--
-- It looks up single rows. The index of live attempts would be shorter to write, but beside an open `pg_dump` it keeps
-- an entry for every attempt that has ended since.
--
-- `intents`: how many of its last published intents to read at least
-- `further_intents`: the most to read beyond these, one for each that was published after `since`
-- `older`: attempts to read even if their intent is older
-- `stuck`: attempts that are left out

with turn as (
    (
        select aggregate_id as submission_id, aggregate_sequence as sequence, published_at
        from outbox_events
        -- After the clock was set back, old rows lie in the future. The subquery lets the index use the time.
        where destination = 'judge:' || {lane} and published_at <= (select clock_timestamp())
        order by published_at desc
        limit {intents} + (
            select count(*)
            from (
                select
                from outbox_events
                where destination = 'judge:' || {lane} and published_at > {since}
                order by published_at desc
                limit {further_intents}
            ) published
        )
    )
    union all
    select submission_id, null, null from judge_attempts where judge_id = any({older})
),

job as (
    select
        s.tenant, s.user_id, a.judge_id, a.has_started,
        t.published_at > (select clock_timestamp() - interval '1 second') as is_recent,
        (s.state = 'pending' and s.last_sequence = t.sequence) is true as is_unsent
    from (select submission_id, max(sequence) as sequence, max(published_at) as published_at from turn group by 1) t
    cross join lateral (
        select tenant, user_id, lane, state, last_sequence from submissions where id = t.submission_id offset 0
    ) s
    left join lateral (
        select judge_id, progress_at is not null as has_started
        from judge_attempts
        where s.state = 'judging' and submission_id = t.submission_id and finished_at is null
        offset 0
    ) a on true
    -- A subquery is hashed once, but `any` would scan its array for each job.
    where s.lane = {lane} and (a.judge_id in (select unnest({stuck}::uuid[]))) is not true
)

select
    user_tag(tenant, user_id) as fair_tag,
    count(*) filter (where is_unsent) as unsent,
    array_agg(judge_id) filter (where not has_started) as unstarted,
    count(*) filter (where is_recent and not is_unsent and has_started is not false) as quick_starts,
    bool_or(has_started is true) as has_running_job
from job
group by tenant, user_id
having bool_or(is_unsent or is_recent or not has_started)
