-- @schema@ stands for the schema that is being migrated.
do $migration$ begin execute pg_catalog.replace($functions$

create or replace function next_fair_tag(clock bigint, tenant text, user_id text, lane text, nth bigint) returns table (fair_tag bigint)
language sql stable as $$
    select greatest(clock, (select s.fair_tag from @schema@.submissions s
                            where s.tenant = $2 and s.user_id = $3 and s.lane = $4 order by s.id desc limit 1)) + nth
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
        select *, pg_catalog.row_number() over (partition by tenant collate "C", user_id collate "C", lane collate "C" order by place) as nth
        from unnest(ids, event_ids, tenants, keys, body_hashes, content_hashes, external_ids, user_ids, problem_ids, contest_ids,
                    course_ids, lanes) with ordinality
            as item (id, event_id, tenant, key, body_hash, content_hash, external_id, user_id, problem_id, contest_id, course_id, lane, place)
    ), clock as materialized (
        select lane, virtual_tag from @schema@.lane_clocks where lane = any(array(select distinct lane from item))
    ), added as (
        insert into @schema@.submissions (id, tenant, idempotency_key, body_hash, content_hash, external_id, user_id, problem_id,
                                          contest_id, course_id, lane, fair_tag, created_at)
        select id, tenant, key, body_hash, content_hash, external_id, user_id, problem_id, contest_id, course_id, item.lane, fair_tag,
               -- The order of the items decides who solved a problem first.
               written_at - (total - place)::float8 * interval '1 microsecond'
        from item join clock on clock.lane = item.lane
        cross join lateral @schema@.next_fair_tag(virtual_tag, tenant, user_id, item.lane, nth)
        -- Two batches with keys in common cannot deadlock in this order.
        order by tenant collate "C", key collate "C"
        on conflict (tenant, idempotency_key) do nothing
        returning id, lane, fair_tag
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

drop function user_tag;

update submissions set fair_tag = 0 where fair_tag <> 0;
update outbox_events set fair_tag = 0 where destination <> 'events' and published_at is null;
update lanes set in_flight_cap = 8 where name = 'run' and in_flight_cap is null;
