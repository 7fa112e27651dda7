do $$
begin
    execute (select 'drop function ' || string_agg(p.oid::regprocedure::text, ', ')
             from pg_proc p join pg_namespace n on n.oid = p.pronamespace
             where n.nspname = current_schema() and p.proname = 'enqueue' and p.proargtypes[0] = 'anycompatible'::regtype);
end
$$;
drop type enqueue_external_id, enqueue_contest_id, enqueue_course_id cascade;
