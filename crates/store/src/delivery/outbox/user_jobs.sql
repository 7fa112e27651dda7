-- For each user with a recent turn in a lane: the counts of `UserJobs`, unless they are all zero.
--
-- It looks up single rows. The index of live attempts would be shorter to write, but beside an open `pg_dump` it keeps
-- an entry for every attempt that has ended since.
--
-- `intents`: how many of its last published intents to read at least
-- `further_intents`: the most to read beyond these, one for each that was published after `since`
-- `older`: attempts to read even if their intent is older
-- `blocked`: attempts that wait for a busy sandbox with their language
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
        s.tenant, s.user_id,
        t.published_at > clock_timestamp() - interval '1 second' and a.is_blocked is not true as is_recent,
        (s.state = 'pending' and s.last_sequence = t.sequence or not a.has_started and not a.is_blocked) is true
            as is_waiting,
        a.is_blocked and not a.has_started as is_blocked,
        a.has_started is true as has_started
    from (select submission_id, max(sequence) as sequence, max(published_at) as published_at from turn group by 1) t
    cross join lateral (
        select tenant, user_id, lane, state, last_sequence from submissions where id = t.submission_id offset 0
    ) s
    left join lateral (
        select
            progress_at is not null as has_started,
            -- A subquery is hashed once, but `any` would scan its array for each job.
            judge_id in (select unnest({blocked}::uuid[])) as is_blocked,
            judge_id in (select unnest({stuck}::uuid[])) as is_stuck
        from judge_attempts
        where s.state = 'judging' and submission_id = t.submission_id and finished_at is null
        offset 0
    ) a on true
    where s.lane = {lane} and a.is_stuck is not true
)

select
    user_tag(tenant, user_id) as fair_tag,
    count(*) filter (where is_waiting) as waiting,
    count(*) filter (where is_recent and not is_waiting) as quick_starts,
    count(*) filter (where is_blocked) as blocked,
    bool_or(has_started) as has_running_job
from job
group by tenant, user_id
having bool_or(is_waiting or is_recent or is_blocked)
