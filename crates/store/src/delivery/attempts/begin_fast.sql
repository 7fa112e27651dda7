-- The fast path: starts an attempt for every submission of a batch, or for none. Returns each judge id with its
-- request, and for the short form with the problem's definition and details.
--
-- It starts none if any submission is not pending, has a live attempt, has an unparsed request or is locked. The caller
-- then takes the slow path. The decision equals `protocol::submission::begin` and the deadlines equal
-- `DeadlinePolicy::deadlines`; tests compare them.
--
-- `factor`: deadline factor
-- `floor_ms`: shortest deadline in ms
-- `ceiling_ms`: longest deadline in ms

with requested as materialized (
    select *
    from unnest(
        {judge_ids}::uuid[], {submissions}::uuid[], {generations}::int[], {event_ids}::uuid[], {stream_ids}::text[]
    ) as requested (judge_id, submission_id, generation, event_id, stream_id)
),

pending as materialized (
    select s.id, s.generation, s.tenant, s.user_id, s.idempotency_key
    from submissions s
    where s.id = any({submissions})
        and s.state = 'pending'
        and (
            select a.judge_id
            from judge_attempts a
            where a.submission_id = s.id
                and a.purpose = 'live'
                and a.finished_at is null
            limit 1
        ) is null
        -- The commit does not wait for the disk. If a crash of PostgreSQL loses the attempt, its finish recreates the
        -- row; if the stream entry is lost too, the submission is judged again.
        and (select set_config('synchronous_commit', 'off', true)) is not null
    order by s.id
    -- A statement that waited for a lock would still run after its process died, and leave attempts that nobody sends.
    for no key update of s skip locked
),

ready as materialized (
    select
        requested.*, s.tenant, s.user_id, r.body, r.problem_version, {rejudge_age} as rejudge_age_ms,
        greatest(r.case_count, 1)::float8 * r.cpu_time_ms * {factor} + r.compile_time_ms as running_ms
    from requested
    join pending s on s.id = requested.submission_id and s.generation = requested.generation
    cross join lateral (
        select *
        from judge_requests stored
        where stored.submission_id = requested.submission_id
            and stored.generation = requested.generation
        offset 0
    ) r
    where r.case_count is not null
        and r.cpu_time_ms is not null
        and r.compile_time_ms is not null
),

begun as materialized (
    select *
    from ready
    where (select count(*) from ready) = cardinality({submissions}::uuid[])
),

inserted as (
    insert into judge_attempts (
        judge_id, submission_id, generation, event_id, stream_id, instance_id, deadline_at, running_limit_ms
    )
    select
        judge_id, submission_id, generation, event_id, stream_id, {instance},
        clock_timestamp()
            + least(greatest(running_ms + {queue_allowance_ms}, {floor_ms}), {ceiling_ms}) * interval '1 ms',
        trunc(least(greatest(running_ms, {floor_ms}), {ceiling_ms}))
    from begun
),

judging as (
    update submissions s
    set
        state = 'judging',
        updated_at = clock_timestamp(),
        attempts_used = s.attempts_used + 1
    where s.id = any(array(select submission_id from begun))
)

select judge_id, begun.tenant, begun.user_id, body, v.definition::text, v.details::text, rejudge_age_ms
from begun
left join lateral (select definition, details from problem_versions where id = begun.problem_version offset 0) v on true
