-- Public. Writes an own event from inside the back end's own transaction, and returns its id. Like enqueue(), it runs
-- with its owner's rights, searches only pg_catalog, and calls our functions by schema and exact types.

create or replace function publish(
    aggregate_type text, aggregate_id text, event_type text, payload text, tenant text default 'default',
    schema_version bigint default 1, idempotency_key text default null
) returns uuid language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
declare
    written record;
begin
    perform @schema@.enqueue_authorise(tenant);
    perform @schema@.commit_durably();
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
