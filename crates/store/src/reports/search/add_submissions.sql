-- Adds submissions to the index, and the ids that they use to the dictionary.
--
-- `submissions`: JSON array of rows of `submission_search`
-- `names`: JSON array of rows of `names`

with indexed as (
    insert into submission_search
    select * from json_populate_recordset(null::submission_search, {submissions}::json)
    -- An import can add or replace a submission's source.
    on conflict (tenant, submission_id) do update set language = excluded.language, tokens = excluded.tokens
)

insert into names (tenant, kind, id, version, search_text)
select tenant, kind, id, 0, search_text from json_populate_recordset(null::names, {names}::json)
on conflict do nothing
