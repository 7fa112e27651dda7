-- The one name for all names of a language, in any letter case, including those that the operator has added.
-- `SiteLanguages::language_of` in crates/judging decides the same.

create or replace function language_of(name text) returns text language plpgsql stable strict as $$
declare
    given text := lower(name collate "C");
    built_in text := @schema@.built_in_language(given);
    added jsonb := (select languages -> 'names' from @schema@.controller_reports);
begin
    return coalesce(added ->> given, added ->> built_in, built_in);
end
$$;
