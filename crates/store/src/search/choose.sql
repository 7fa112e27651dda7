-- Returns the users, problems or contests whose id or name has all words, closest first: kind, id and name.
--
-- Placeholder `named` is the query of each word with the ids that contain it.
--
-- $1: tenant
-- $2: kind
-- $3: folded words
-- $4: the text as it was typed
-- $5: maximum number of rows

with found as (
    select id, word, size
    from ({named}) named
    union all
    -- An uploaded problem may have no submission yet.
    select problem_id, word, length(problem_id)
    from (select distinct problem_id from problem_versions where tenant = $1 and $2 = 'problem') p
    join unnest($3::text[]) as word on strpos(upper(problem_id), word) > 0
),

closest as (
    select id, min(size) as size
    from found
    group by id
    having array_agg(word) @> $3
    order by id = $4 desc, size, id
    limit $5
)

select $2, id, (select name from display_names n where (n.tenant, n.kind, n.id) = ($1, $2, closest.id))
from closest
order by id = $4 desc, size, id
