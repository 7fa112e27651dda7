-- The current version of a problem, for a new submission. `exceeded_room` is the room for the source, if the source
-- does not fit. A typed job needs no room. Nor does a retry: it stays the same submission when a later version has
-- less.

create or replace function version_to_submit(tenant text, problem_id text, key text, source_bytes integer)
returns table (id uuid, case_count integer, cpu_time_ms integer, compile_time_ms integer, exceeded_room integer)
language sql stable as $$
    select v.id, v.case_count, v.cpu_time_ms, v.compile_time_ms,
           case when $4 <= v.source_room then null
                when (select is_judger from @schema@.controller_state) then null
                when not exists (select from @schema@.submissions s where s.tenant in ($1, '~shadow:'::text || $1) and s.idempotency_key = $3)
                then v.source_room end
    from @schema@.problem_versions v where v.tenant = $1 and v.problem_id = $2 order by v.number desc limit 1
$$;
