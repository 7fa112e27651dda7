-- Finds the matches of a search through indexes. Returns their ids, or null if there are too many candidates.
--
-- $1: tenant
-- $2: folded text, or empty
-- $3: language, or null
-- $4: tokens of both
-- $5: maximum number of candidates

with named as materialized (
    select kind, id from names where $2 <> '' and tenant = $1 and strpos(search_text, $2) > 0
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
        and ($3::text is null or $3 = (select language from submission_search where tenant = $1 and submission_id = id))
    order by id desc
) end
