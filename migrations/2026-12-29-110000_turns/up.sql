-- An intent's fair tag names its user. So `outbox_events_due` holds one queue for each user, and OutboxPoller lets the
-- queues take turns. Replicas of 0.4.0 claim the lowest tag first, which is unfair but loses nothing.
--
-- @schema@ stands for the schema that is being migrated.
do $migration$ begin execute pg_catalog.replace($functions$

-- 52 bits, so that JavaScript reads a tag exactly. Two users with one tag would only share their turns.
-- As in add_submissions, functions are called by schema, and operators only with the exact types of a built-in one.
create function user_tag(tenant text, user_id text) returns bigint language sql stable as $$
    select ('x'::text || pg_catalog.encode(pg_catalog.sha256(
        pg_catalog.convert_to(tenant, 'UTF8') || pg_catalog.decode('00', 'hex') || pg_catalog.convert_to(user_id, 'UTF8')
    ), 'hex'))::bit(52)::bigint
$$;

-- Only replicas of 0.4.0 call this function, and use `lane_clocks.virtual_tag` and `submissions.fair_tag`.
create or replace function next_fair_tag(clock bigint, tenant text, user_id text, lane text, nth bigint)
returns table (fair_tag bigint) language sql stable as $$
    select @schema@.user_tag(tenant, user_id)
$$;

create or replace function add_submissions(
    cause text, ids uuid[], event_ids uuid[], tenants text[], keys text[], body_hashes bytea[], content_hashes bytea[],
    external_ids text[], user_ids text[], problem_ids text[], contest_ids text[], course_ids text[], lanes text[],
    requests text[], case_counts integer[], cpu_times_ms integer[], compile_times_ms integer[]
) returns setof uuid language plpgsql rows 10 as $$
declare
    written_at constant timestamptz := pg_catalog.clock_timestamp();
    total constant bigint := pg_catalog.cardinality(ids);
begin
    return query
    with item as (
        -- With several arrays, unnest is syntax for calls of pg_catalog.unnest.
        select *, @schema@.user_tag(tenant, user_id) as fair_tag
        from unnest(ids, event_ids, tenants, keys, body_hashes, content_hashes, external_ids, user_ids, problem_ids, contest_ids,
                    course_ids, lanes) with ordinality
            as item (id, event_id, tenant, key, body_hash, content_hash, external_id, user_id, problem_id, contest_id, course_id, lane, place)
    ), added as (
        insert into @schema@.submissions (id, tenant, idempotency_key, body_hash, content_hash, external_id, user_id, problem_id,
                                          contest_id, course_id, lane, fair_tag, created_at)
        select id, tenant, key, body_hash, content_hash, external_id, user_id, problem_id, contest_id, course_id, item.lane, fair_tag,
               -- The order of the items decides who solved a problem first.
               written_at - (total - place)::float8 * interval '1 microsecond'
        from item
        where item.lane = any(array(select name from @schema@.lanes))
        -- Two batches with keys in common cannot deadlock in this order.
        order by tenant collate "C", key collate "C"
        on conflict (tenant, idempotency_key) do nothing
        returning id, lane
    ), request as (
        -- The requests are large, so they pass through no other step.
        insert into @schema@.judge_requests (submission_id, generation, body, case_count, cpu_time_ms, compile_time_ms)
        select id, 1, body, case_count, cpu_time_ms, compile_time_ms
        from unnest(ids, requests, case_counts, cpu_times_ms, compile_times_ms) as request (id, body, case_count, cpu_time_ms, compile_time_ms)
        join added using (id)
    )
    insert into @schema@.outbox_events (event_id, aggregate_id, aggregate_sequence, generation, destination, event_type, cause, fair_tag)
    select event_id, id, 1, 1, 'judge:'::text || added.lane, 'JudgeRequested', cause, fair_tag
    from item join added using (id)
    returning aggregate_id;
end
$$;

$functions$, '@schema@', pg_catalog.quote_ident(pg_catalog.current_schema())); end $migration$;

-- The waiting intents join their users' queues. The limit keeps the locks short; intents beyond it are judged too, but
-- each of their old tags takes turns like a user. A later retry is marked by 2^40 in an old tag, and by 2^52 in a new one.
update outbox_events o
set fair_tag = coalesce((select user_tag(tenant, user_id) from submissions where id = o.aggregate_id), 0)
    + case when o.fair_tag >= 1::bigint << 40 then 1::bigint << 52 else 0 end
where event_id = any(array(
    select event_id
    from outbox_events
    where destination > 'judge:' and published_at is null and superseded_at is null and quarantined_at is null
    order by destination, fair_tag
    limit 20000
    for update skip locked
));

-- The lanes' shares of slot time protect contests from runs. Under a cap, two users' hanging runs would stop all others.
update lanes set in_flight_cap = null where name = 'run' and in_flight_cap = 8;
