-- Finds the matches of a search through indexes. Returns their ids, or null if there are too many candidates.
--
-- `has_words` is the condition on `other_words`.
--
-- `word`: the folded word that gives the candidates, or empty
-- `tokens`: its tokens
-- `spellings`: the spellings of the language, or null for any language
-- `language_tokens`: the token of each spelling, or one null

with named as materialized (
    select kind, id
    from names
    where {word} <> '' and tenant = {tenant} and strpos({ascii_name}, (select {ascii_word})) > 0
),

-- `offset 0` keeps each lookup on its own index.
candidate as materialized (
    select s.id, true as is_match
    from named n, lateral (select id from submissions where tenant = {tenant} and user_id = n.id offset 0) s
    where n.kind = 'user'
    union all
    select s.id, true
    from named n, lateral (select id from submissions where tenant = {tenant} and problem_id = n.id offset 0) s
    where n.kind = 'problem'
    union all
    select s.id, true
    from named n, lateral (select id from submissions where tenant = {tenant} and contest_id = n.id offset 0) s
    where n.kind = 'contest'
    union all
    select submission_id, tenant = {tenant} and strpos(search_text, {word}) > 0
    from unnest({language_tokens}::int[]) as language_token, lateral (
        select submission_id, tenant, search_text
        from submission_search
        where tokens @> array_remove({tokens}::int[] || language_token, null)
        offset 0
    ) s
    limit {candidates_max} + 1
)

select case when (select count(*) from candidate) <= {candidates_max} then array(
    select distinct id
    from candidate
    where is_match
        and ({spellings}::text[] is null and cardinality({other_words}::text[]) = 0 or (
            select ({spellings} is null or language = any({spellings})) and {has_words}
            from submission_search s
            where tenant = {tenant} and submission_id = candidate.id
        ))
    order by id desc
) end
