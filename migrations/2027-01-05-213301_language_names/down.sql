create or replace function refusing_languages(languages jsonb, request text)
returns text language sql immutable strict as $$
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

drop function submission_language(text, uuid), language_of(text), built_in_language(text);
alter table controller_reports drop column languages;
