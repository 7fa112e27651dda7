-- The features of problems that a replica knows, if it has supports_jobs. The default is for replicas of 0.3.0.
alter table instances add column features text[] collate "C" not null default '{icpc,jobs,testlib,named_files,scores}';

-- Null if the problem takes any language. Each submission reads this, and a definition can be large.
alter table problem_versions add column languages jsonb generated always as (definition -> 'languages') stored;

-- @schema@ stands for the schema that is being migrated.
do $migration$ begin execute pg_catalog.replace($functions$

-- The languages of a version as a list for messages, if they do not include that of the request. Otherwise null.
-- `canonical_language` in crates/protocol has the same names.
create function refusing_languages(languages jsonb, request text) returns text language sql immutable strict as $$
    select string_agg(name, ', ')
    from jsonb_array_elements_text(languages) as name,
         lower(substring(left(request, 200) from '"language":"([^"]*)"') collate "C") as given
    where not languages ? case
        when given in ('cxx', 'c++') then 'cpp'
        when given in ('py', 'py3', 'python3') then 'python'
        when given = 'pypy3' then 'pypy'
        when given in ('js', 'node', 'nodejs') then 'javascript'
        when given = 'golang' then 'go'
        else given
    end
$$;

create or replace function link_problem_version() returns trigger language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    version record;
    rule text;
begin
    new.problem_version := substr(new.body, 24, 36);
    -- The foreign key takes the same lock. A deletion either waits for this request, or is seen here.
    select tenant, case_count, cpu_time_ms, compile_time_ms, languages into version
    from @schema@.problem_versions where id = new.problem_version for key share;
    if starts_with(version.tenant, '~deleted:') then
        -- store::problems::deletion has the same text.
        raise exception using errcode = 'invalid_parameter_value',
            message = 'the problem was deleted; upload it again to judge its submissions';
    end if;
    -- store::problems::languages has the same texts.
    rule := 'must be one that the problem takes: ' || @schema@.refusing_languages(version.languages, new.body);
    if rule is not null then
        raise exception using errcode = 'invalid_parameter_value',
            message = case when new.generation > 1 then 'the submission keeps its verdict, because its ' else '' end
                || 'language ' || rule,
            detail = jsonb_build_array(jsonb_build_object('path', '$.language', 'rule', rule));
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
