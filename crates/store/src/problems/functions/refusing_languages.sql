-- The languages of a version as a list for messages, if they do not include that of the request. Otherwise null.
-- `SiteLanguages::is_taken` in crates/judging decides the same.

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
