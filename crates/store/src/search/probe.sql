-- Finds the matches of a search through indexes. Returns their ids, or null if there are too many candidates.
--
-- Placeholders `name` and `word` are the search text of a name and $2 in ASCII. `has_words` is the condition on $6.
--
-- $1: tenant
-- $2: the folded word that gives the candidates, or empty
-- $3: language, or null
-- $4: tokens of both
-- $5: maximum number of candidates
-- $6: the other words

with named as materialized (
    select kind, id from names where $2 <> '' and tenant = $1 and strpos({name}, (select {word})) > 0
),

-- `offset 0` keeps each lookup on its own index.
candidate as materialized (
    select s.id, true as is_match
    from named n, lateral (select id from submissions where tenant = $1 and user_id = n.id offset 0) s
    where n.kind = 'user'
    union all
    select s.id, true
    from named n, lateral (select id from submissions where tenant = $1 and problem_id = n.id offset 0) s
    where n.kind = 'problem'
    union all
    select s.id, true
    from named n, lateral (select id from submissions where tenant = $1 and contest_id = n.id offset 0) s
    where n.kind = 'contest'
    union all
    select submission_id, tenant = $1 and strpos(search_text, $2) > 0
    from submission_search
    where tokens @> $4
    limit $5 + 1
)

select case when (select count(*) from candidate) <= $5 then array(
    select distinct id
    from candidate
    where is_match
        and ($3::text is null and cardinality($6::text[]) = 0 or (
            select ($3 is null or language = $3) and {has_words}
            from submission_search s
            where tenant = $1 and submission_id = candidate.id
        ))
    order by id desc
) end
