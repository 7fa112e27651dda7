do $migration$ begin execute pg_catalog.replace($source$
create or replace function enqueue_accept(
    s @schema@.submissions, request text, event uuid, submitted_at timestamptz, asked_mode text, user_name text,
    problem_name text, contest_name text, out mode text, out is_new boolean
) language plpgsql
set search_path = @schema@, pg_temp set plan_cache_mode = force_generic_plan set enable_seqscan = off set jit = off
as $$
begin
    select * into mode, is_new from @schema@.accept_submissions(
        ids => array[s.id], event_ids => array[event], tenants => array[s.tenant], keys => array[s.idempotency_key],
        body_hashes => array[s.body_hash], content_hashes => array[s.content_hash],
        external_ids => array[s.external_id], user_ids => array[s.user_id], problem_ids => array[s.problem_id],
        contest_ids => array[s.contest_id], course_ids => array[s.course_id], lanes => array[s.lane],
        requests => array[request], case_counts => null::integer[], cpu_times_ms => null::integer[],
        compile_times_ms => null::integer[], submitted_ats => array[submitted_at], asked_modes => array[asked_mode],
        user_names => array[user_name], problem_names => array[problem_name], contest_names => array[contest_name]);
end
$$;
$source$, '@schema@', pg_catalog.quote_ident(pg_catalog.current_schema())); end $migration$;
do $migration$ begin execute pg_catalog.replace($source$
create or replace function publish(
    aggregate_type text, aggregate_id text, event_type text, payload text, tenant text default 'default',
    schema_version bigint default 1, idempotency_key text default null
) returns uuid language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
declare
    written record;
begin
    perform @schema@.enqueue_authorise(tenant);
    written := @schema@.write_own_event(
        aggregate_type => aggregate_type, aggregate_id => aggregate_id, event_type => event_type, payload => payload,
        tenant => tenant, schema_version => schema_version, idempotency_key => idempotency_key);
    if written.outcome = 'invalid' then
        raise exception using errcode = 'invalid_parameter_value',
            message = (select string_agg(key || ' ' || value, '; ' order by key) from jsonb_each_text(written.problems));
    elsif written.outcome = 'key_taken' then
        raise exception using errcode = 'unique_violation',
            message = format('idempotency_key %s belongs to event %s, which has another content', idempotency_key, written.event_id),
            hint = 'Use a new key for each event, and the same key only to repeat a call.';
    end if;
    return written.event_id;
end
$$;

revoke all on function publish(text, text, text, text, text, bigint, text) from public;

-- For drivers that send JSON, integers and UUIDs with their types. The overloads only cast. They run with the caller's
-- rights, so the grant on the text version decides who may publish. The first is needed because anyelement takes no
-- untyped string.
create or replace function publish(
    aggregate_type text, aggregate_id text, event_type text, payload anycompatible, tenant text default 'default',
    schema_version bigint default 1, idempotency_key text default null
) returns uuid language sql as $$
    select @schema@.publish(
        aggregate_type => aggregate_type, aggregate_id => aggregate_id, event_type => event_type,
        payload => payload::pg_catalog.text, tenant => tenant, schema_version => schema_version,
        idempotency_key => idempotency_key)
$$;

grant execute on function publish(text, text, text, anycompatible, text, bigint, text) to public;

create or replace function publish(
    aggregate_type text, aggregate_id anyelement, event_type text, payload anycompatible, tenant text default 'default',
    schema_version bigint default 1, idempotency_key text default null
) returns uuid language sql as $$
    select @schema@.publish(
        aggregate_type => aggregate_type, aggregate_id => aggregate_id::pg_catalog.text, event_type => event_type,
        payload => payload::pg_catalog.text, tenant => tenant, schema_version => schema_version,
        idempotency_key => idempotency_key)
$$;

grant execute on function publish(text, anyelement, text, anycompatible, text, bigint, text) to public;
$source$, '@schema@', pg_catalog.quote_ident(pg_catalog.current_schema())); end $migration$;
drop function commit_durably;
