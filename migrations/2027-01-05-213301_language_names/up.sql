-- Gives all names of a language one identity, including those that an operator has added. Stored submissions and
-- problems keep their spellings. The judger's next report fills the column.

alter table controller_reports add column languages jsonb;

create or replace function built_in_language(name text) returns text language sql immutable as $$
    select case
        when name in ('cxx', 'c++') then 'cpp'
        when name in ('py', 'py3', 'python3') then 'python'
        when name = 'pypy3' then 'pypy'
        when name in ('js', 'node', 'nodejs') then 'javascript'
        when name = 'golang' then 'go'
        else name
    end
$$;

do $migration$ begin execute pg_catalog.replace($source$
create or replace function language_of(name text) returns text language plpgsql stable strict as $$
declare
    given text := lower(name collate "C");
    built_in text := @schema@.built_in_language(given);
    added jsonb := (select languages -> 'names' from @schema@.controller_reports);
begin
    return coalesce(added ->> given, added ->> built_in, built_in);
end
$$;
$source$, '@schema@', pg_catalog.quote_ident(pg_catalog.current_schema())); end $migration$;

do $migration$ begin execute pg_catalog.replace($source$
create or replace function refusing_languages(languages jsonb, request text)
returns text language plpgsql stable strict as $$
declare
    given text := lower(substring(left(request, 200) from '"language":"([^"]*)"') collate "C");
begin
    -- Nearly every submission returns here, without reading a table.
    if given is null or languages ? @schema@.built_in_language(given) then
        return null;
    end if;
    return (
        select string_agg(name, ', ')
        from jsonb_array_elements_text(languages) as name
        having not bool_or(@schema@.language_of(name) = @schema@.language_of(given))
    );
end
$$;
$source$, '@schema@', pg_catalog.quote_ident(pg_catalog.current_schema())); end $migration$;

do $migration$ begin execute pg_catalog.replace($source$
create or replace function submission_language(of_tenant text, submission uuid)
returns text language plpgsql stable strict as $$
begin
    return @schema@.language_of(coalesce(
        (select language from @schema@.submission_search where tenant = of_tenant and submission_id = submission),
        -- The index may have a backlog.
        (
            select @schema@.request_language(body)
            from @schema@.judge_requests
            where submission_id = submission
            order by generation
            limit 1
        )
    ));
end
$$;
$source$, '@schema@', pg_catalog.quote_ident(pg_catalog.current_schema())); end $migration$;
