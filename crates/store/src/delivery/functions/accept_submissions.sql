-- Takes a batch of submissions from the HTTP API, enqueue() or enqueue_source(). decide_modes() makes each one live or
-- a shadow, add_submissions() writes the new ones, and note_names() stores their display names. Each parameter has one
-- element for each submission, and the result has one row.
--
-- The rules in add_submissions.sql for calling functions and operators apply here too.

create or replace function accept_submissions(
    ids uuid[], event_ids uuid[], tenants text[], keys text[], content_hashes bytea[],
    external_ids text[], user_ids text[], problem_ids text[], contest_ids text[], course_ids text[], lanes text[],
    requests text[], case_counts integer[], cpu_times_ms integer[], compile_times_ms integer[],
    submitted_ats timestamptz[], asked_modes text[], user_names text[], problem_names text[], contest_names text[]
) returns table (mode text, is_new boolean) language plpgsql rows 10 as $$
declare
    decided record := @schema@.decide_modes(
        tenants => tenants, lanes => lanes, keys => keys, user_ids => user_ids, contest_ids => contest_ids,
        submitted_ats => submitted_ats, asked_modes => asked_modes);
    added constant uuid[] := array(select @schema@.add_submissions(
        cause => 'submit'::text, ids => ids, event_ids => event_ids, tenants => decided.tenants, keys => keys,
        content_hashes => content_hashes, external_ids => external_ids,
        user_ids => user_ids, problem_ids => problem_ids, contest_ids => contest_ids, course_ids => course_ids,
        lanes => decided.lanes, requests => requests, case_counts => case_counts, cpu_times_ms => cpu_times_ms,
        compile_times_ms => compile_times_ms));
begin
    if pg_catalog.array_to_string(array[user_names, problem_names, contest_names], ''::text) <> ''::text then
        perform @schema@.note_names(pg_catalog.array_agg(tenant), pg_catalog.array_agg(kind), pg_catalog.array_agg(named.id),
                                    pg_catalog.array_agg(name))
        from (
            select
                pg_catalog.unnest(ids) as id, pg_catalog.unnest(tenants) as tenant,
                pg_catalog.unnest(user_ids) as user_id, pg_catalog.unnest(problem_ids) as problem_id,
                pg_catalog.unnest(contest_ids) as contest_id, pg_catalog.unnest(user_names) as user_name,
                pg_catalog.unnest(problem_names) as problem_name, pg_catalog.unnest(contest_names) as contest_name
        ) item
        cross join lateral (values ('user', user_id, user_name), ('problem', problem_id, problem_name), ('contest', contest_id, contest_name))
            as named (kind, id, name)
        where item.id = any(added) and name is not null;
    end if;
    return query select item.mode, item.id = any(added) from unnest(ids, decided.modes) as item (id, mode);
end
$$;
