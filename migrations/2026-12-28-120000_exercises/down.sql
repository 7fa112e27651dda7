-- @schema@ stands for the schema that is being migrated.
do $migration$ begin execute pg_catalog.replace($functions$

create or replace function link_problem_version() returns trigger language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    version record;
begin
    new.problem_version := substr(new.body, 24, 36);
    -- The foreign key takes the same lock. A deletion either waits for this request, or is seen here.
    select tenant, case_count, cpu_time_ms, compile_time_ms into version
    from @schema@.problem_versions where id = new.problem_version for key share;
    if starts_with(version.tenant, '~deleted:') then
        -- store::problems::deletion has the same text.
        raise exception using errcode = 'invalid_parameter_value',
            message = 'the problem was deleted; upload it again to judge its submissions';
    end if;
    if new.case_count is null then
        new.case_count := version.case_count;
        new.cpu_time_ms := version.cpu_time_ms;
        new.compile_time_ms := version.compile_time_ms;
    end if;
    return new;
end
$$;

$functions$, '@schema@', pg_catalog.quote_ident(pg_catalog.current_schema())); end $migration$;

drop function refusing_languages;
alter table problem_versions drop column languages;
alter table instances drop column features;
