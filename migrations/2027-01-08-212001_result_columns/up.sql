-- Adds what a user's result is derived from: a submission's time, a version's fingerprint, the points of each contest
-- and course, and the verdict that a grading has released. The next migration fills them.

-- In the order of enqueue(), which backends may call meanwhile.
lock table submissions, problem_versions;

-- The request's `submitted_at`, if that's before the arrival.
alter table submissions add column backdated_to timestamptz;
-- Null if it's the same as `submitted_at`.
alter table counted_scores add column arrived_at timestamptz;
-- `made_at` is the submission's time, if the row has to keep its place among the first solves by a later one.
alter table accepted_submissions add column arrived_at timestamptz, add column made_at timestamptz;

-- Covers everything that can change a verdict or a score.
alter table problem_versions add column fingerprint bytea not null generated always as (sha256(decode(replace(
    (definition - 'solutions' - 'skipped_solutions')::text || coalesce(details ->> 'online_judge', 'false'), chr(92), chr(92) || chr(92)
), 'escape'))) stored;

alter table problem_scales
    add column scope_kind text collate "C" not null default 'all',
    add column scope_id text collate "C" not null default '',
    add column created_at timestamptz not null default clock_timestamp(),
    drop constraint problem_scales_pkey,
    add primary key (tenant, problem_id, scope_kind, scope_id);
create index problem_scales_by_scope on problem_scales (tenant, scope_kind, scope_id);

-- The generation of the verdict that gives a grade. Any other verdict is withheld.
alter table chosen_submissions add column released_generation integer;

create table gradings (
    tenant text collate "C" not null,
    problem_id text collate "C" not null,
    course_id text collate "C" not null,
    contest_id text collate "C" not null,
    -- Whether it uses a driver that only the submissions of other courses may prove.
    has_unchecked_driver boolean not null default false,
    primary key (tenant, problem_id, course_id, contest_id)
);

create table grading_changes (
    id uuid primary key default gen_random_uuid(),
    tenant text collate "C" not null,
    problem_id text collate "C" not null,
    course_id text collate "C" not null,
    contest_id text collate "C" not null,
    -- The delay lets one review cover many verdicts.
    due_at timestamptz not null default clock_timestamp() + interval '500 milliseconds'
);
create index grading_changes_by_grading on grading_changes (tenant, problem_id, course_id, contest_id);
create index grading_changes_by_time on grading_changes (due_at);

do $migration$ begin execute pg_catalog.replace($source$
create or replace function add_submissions(
    cause text, ids uuid[], event_ids uuid[], tenants text[], keys text[], content_hashes bytea[],
    external_ids text[], user_ids text[], problem_ids text[], contest_ids text[], course_ids text[], lanes text[],
    requests text[], case_counts integer[], cpu_times_ms integer[], compile_times_ms integer[]
) returns setof uuid language plpgsql rows 10 as $$
declare
    written_at constant timestamptz := pg_catalog.clock_timestamp();
    total constant bigint := pg_catalog.cardinality(ids);
begin
    return query
    with item as (
        select
            *,
            pg_catalog.row_number() over () as place,
            exists (select from @schema@.disqualifications_of(tenant, user_id, contest_id, course_id)) as is_disqualified
        from (
            select
                pg_catalog.unnest(ids) as id, pg_catalog.unnest(event_ids) as event_id,
                pg_catalog.unnest(tenants) as tenant, pg_catalog.unnest(keys) as key,
                pg_catalog.unnest(content_hashes) as content_hash,
                pg_catalog.unnest(external_ids) as external_id, pg_catalog.unnest(user_ids) as user_id,
                pg_catalog.unnest(problem_ids) as problem_id, pg_catalog.unnest(contest_ids) as contest_id,
                pg_catalog.unnest(course_ids) as course_id, pg_catalog.unnest(lanes) as lane
        ) unnested
    ), added as (
        insert into @schema@.submissions (
            id, tenant, idempotency_key, content_hash, external_id, user_id, problem_id, contest_id,
            course_id, lane, is_disqualified, excluded_at, created_at, backdated_to
        )
        select id, tenant, key, content_hash, external_id, user_id, problem_id, contest_id,
               course_id, item.lane, is_disqualified, case when is_disqualified then written_at end,
               arrived_at,
               (select k.submitted_at from @schema@.submission_keys k
                where k.tenant = item.tenant and k.idempotency_key = item.key and k.submitted_at < arrived_at)
        from item
        -- The order of the items decides who solved a problem first.
        cross join lateral (select written_at - (total - place)::float8 * interval '1 microsecond') arrival (arrived_at)
        where item.lane = any(array(select name from @schema@.lanes))
        -- Two batches with keys in common cannot deadlock in this order.
        order by tenant collate "C", key collate "C"
        on conflict (tenant, idempotency_key) do nothing
        returning id, lane
    ), request as (
        -- The requests are large, so they pass through no other step.
        -- With several arrays, unnest is syntax for calls of pg_catalog.unnest.
        insert into @schema@.judge_requests (submission_id, generation, body, case_count, cpu_time_ms, compile_time_ms)
        select id, 1, body, case_count, cpu_time_ms, compile_time_ms
        from unnest(ids, requests, case_counts, cpu_times_ms, compile_times_ms)
            as request (id, body, case_count, cpu_time_ms, compile_time_ms)
        join added using (id)
    )
    insert into @schema@.outbox_events (
        event_id, aggregate_id, aggregate_sequence, generation, destination, event_type, cause, fair_tag
    )
    select event_id, id, 1, 1, 'judge:'::text || added.lane, 'JudgeRequested', cause, @schema@.user_tag(tenant, user_id)
    from item join added using (id)
    returning aggregate_id;
end
$$;
$source$, '@schema@', pg_catalog.quote_ident(pg_catalog.current_schema())); end $migration$;
