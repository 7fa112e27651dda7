-- Inserts or updates imported submissions with their requests, accepts, scores and counter deltas, but no outbox rows.
-- Returns their ids. A row is left out if a live submission has just taken its key, or a rejudge has just started.
--
-- `deltas_id`: id for the counter deltas
-- `programs`: requests in the short form; the trigger judge_requests_linked adds their version and figures
-- `source`: name of its file

with item as (
    select *, case when verdict is null then 'cancelled' else 'judged' end as state
    from (
        select
            unnest({ids}::uuid[]) as id, unnest({keys}::text[]) as key, unnest({external_ids}::text[]) as external_id,
            unnest({user_ids}::text[]) as user_id, unnest({problem_ids}::text[]) as problem_id,
            unnest({contest_ids}::text[]) as contest_id, unnest({course_ids}::text[]) as course_id,
            unnest({verdicts}::text[]) as verdict, unnest({submitted_at}::timestamptz[]) as submitted_at,
            unnest({judged_at}::timestamptz[]) as judged_at, unnest({time_max_ms}::bigint[]) as time_max_ms,
            unnest({time_total_ms}::bigint[]) as time_total_ms,
            unnest({memory_max_bytes}::bigint[]) as memory_max_bytes,
            unnest({identity_hashes}::bigint[]) as identity_hash, unnest({result_hashes}::bigint[]) as result_hash,
            unnest({request_hashes}::bigint[]) as request_hash, unnest({requests}::text[]) as request,
            unnest({case_counts}::int[]) as case_count, unnest({cpu_time_ms}::int[]) as cpu_time_ms,
            unnest({compile_time_ms}::int[]) as compile_time_ms, unnest({are_updates}::bool[]) as is_update,
            unnest({scores}::float8[])::numeric as score, unnest({max_scores}::float8[])::numeric as max_score,
            unnest({are_maxima_given}::bool[]) as is_max_given,
            unnest({score_hashes}::bigint[]) as score_hash, unnest({programs}::text[]) as program
    ) item
),

added as (
    insert into submissions (
        id, tenant, idempotency_key, external_id, user_id, problem_id, contest_id, course_id, lane, state,
        verdict, counted_verdict, verdict_generation, judged_at, time_max_ms, time_total_ms, memory_max_bytes,
        score, max_score, last_sequence, created_at, updated_at
    )
    select
        -- It has no content hash, so a live submission with the key is refused.
        id, {tenant}, key, external_id, user_id, problem_id, contest_id, course_id,
        case when contest_id is null then 'default' else 'contest' end,
        state, verdict, verdict,
        case when state = 'judged' then 1 end,
        case when state = 'judged' then judged_at end,
        time_max_ms, time_total_ms, memory_max_bytes, score, max_score, 0, submitted_at, judged_at
    from item
    where not is_update
    -- The order of add_submissions, so that the two cannot deadlock.
    order by key collate "C"
    on conflict (tenant, idempotency_key) do nothing
    returning id, null::text as verdict_before
),

locked as materialized (
    select id, verdict
    from submissions
    where id = any(array(select id from item where is_update)) and last_generation = 1 and excluded_at is null
    order by id
    for update
),

-- A row without a score keeps the stored score, unless it changes the verdict.
updated as (
    update submissions s
    set
        state = item.state,
        verdict = item.verdict,
        counted_verdict = item.verdict,
        verdict_generation = case when item.state = 'judged' then 1 end,
        judged_at = case when item.state = 'judged' then item.judged_at end,
        time_max_ms = item.time_max_ms,
        time_total_ms = item.time_total_ms,
        memory_max_bytes = item.memory_max_bytes,
        score = coalesce(item.score, case when item.verdict = locked.verdict then s.score end),
        max_score = case
            when item.score is null and item.verdict = locked.verdict then s.max_score
            -- The problem's points may have changed since the first import. Only a new score is on their scale.
            when not item.is_max_given and item.score = s.score then s.max_score
            else item.max_score
        end,
        updated_at = greatest(s.updated_at, item.judged_at)
    from locked
    join item using (id)
    where s.id = locked.id
    returning s.id, locked.verdict
),

-- The planner expects ten items, and might join them in quadratic time. A full join cannot become a nested loop.
joined as materialized (
    select item.*, done.id is not null as is_written, verdict_before
    from item
    full join (table added union all table updated) done using (id)
),

written as not materialized (
    select * from joined where is_written
),

recorded as (
    insert into imported_submissions as i
        (tenant, external_id, submission_id, identity_hash, result_hash, request_hash, run_id, run_hash, score_hash)
    select
        {tenant}, external_id, id, identity_hash, result_hash, request_hash, {run},
        result_hash # coalesce(request_hash, 0) # coalesce(score_hash, 0),
        coalesce(score_hash, case when verdict = verdict_before then
            (select kept.score_hash from imported_submissions kept where kept.submission_id = written.id)
        end)
    from written
    on conflict (tenant, external_id) do update
    set
        result_hash = excluded.result_hash,
        score_hash = excluded.score_hash,
        request_hash = coalesce(excluded.request_hash, i.request_hash)
),

run as (
    insert into import_runs as r (id, tenant, source, created_by, added)
    select {run}, {tenant}, {source}, {actor}, count(*)
    from added
    having count(*) > 0
    on conflict (id) do update set added = r.added + excluded.added
),

-- An updated program keeps its version of the problem, so that it stays outdated after a newer upload.
-- The version's id begins at character 24 of the body; see `judging::problem::stored`.
requests as (
    insert into judge_requests as r (submission_id, generation, body, case_count, cpu_time_ms, compile_time_ms)
    select id, 1, coalesce(request, program), case_count, cpu_time_ms, compile_time_ms
    from written
    where request is not null or program is not null
    on conflict (submission_id, generation) do update
    set
        (case_count, cpu_time_ms, compile_time_ms)
            = (excluded.case_count, excluded.cpu_time_ms, excluded.compile_time_ms),
        body = case
            when excluded.problem_version <> r.problem_version
                then overlay(excluded.body placing r.problem_version::text from 24)
            else excluded.body
        end,
        problem_version = case
            when excluded.problem_version <> r.problem_version then r.problem_version
            else excluded.problem_version
        end
),

-- The new program may be in another language, which the search index has to learn. No count changes.
reindexed as (
    insert into submission_changes (tenant, day, contest_id, state, verdict, delta, submission_ids)
    select {tenant}, 'epoch', '', '', '', 0, array_agg(id)
    from (
        select id, row_number() over () / 250 as chunk
        from written
        where is_update and (request is not null or program is not null)
    ) changed
    group by chunk
),

-- After an update, the trigger record_accept corrects `counts` of an existing row.
accepts as (
    insert into accepted_submissions
        (tenant, problem_id, user_id, submitted_at, submission_id, contest_id, course_id, is_imported)
    select {tenant}, problem_id, user_id, submitted_at, id, contest_id, course_id, true
    from written
    where verdict = 'accepted'
    on conflict do nothing
),

-- After an update, the trigger submissions_scored writes this row.
scores as (
    insert into counted_scores
        (tenant, problem_id, user_id, submission_id, submitted_at, contest_id, course_id, score, max_score)
    select {tenant}, problem_id, user_id, id, submitted_at, contest_id, course_id, score, max_score
    from written
    where score is not null and not is_update
),

deltas as (
    insert into counter_moves (id, tenants, user_ids, problem_ids, contest_ids, course_ids, submits, accepts, eligible)
    select
        {deltas_id}, array_agg({tenant}::text), array_agg(user_id), array_agg(problem_id), array_agg(contest_id),
        array_agg(course_id),
        array_agg(sign),
        array_agg(sign * (counted = 'accepted')::integer),
        array_agg(sign * (not starts_with(counted, 'compile_'))::integer)
    from written
    cross join lateral (values (1, verdict), (-1, verdict_before)) delta (sign, counted)
    where counted is not null
    having count(*) > 0
)

select id
from written
