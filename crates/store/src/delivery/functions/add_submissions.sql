-- The transition "submit": writes submissions, their requests and their first outbox rows. Returns the ids of those
-- that it wrote; the others have a key that is taken or a lane that does not exist. Each array has one element for each
-- submission.
--
-- A disqualified user's submission is excluded from the start. `operator::disqualifications` explains the races.
--
-- The inserts into `submissions`, `judge_requests` and `outbox_events` fire triggers, which
-- docs/internals/views-and-triggers.md lists.
--
-- enqueue() runs it with the owner's rights and with our schema in the search path, where other roles may be able to
-- create objects. So it calls functions by schema, and operators only with the exact types of a built-in one.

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
