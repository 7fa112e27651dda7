drop function number_problem_version cascade;

-- @schema@ stands for the schema that is being migrated.
do $migration$ begin execute pg_catalog.replace($functions$

create or replace function link_problem_version() returns trigger language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    new.problem_version := substr(new.body, 24, 36);
    if new.case_count is null then
        select case_count, cpu_time_ms, compile_time_ms into new.case_count, new.cpu_time_ms, new.compile_time_ms
        from @schema@.problem_versions where id = new.problem_version;
    end if;
    return new;
end
$$;

$functions$, '@schema@', pg_catalog.quote_ident(pg_catalog.current_schema())); end $migration$;
