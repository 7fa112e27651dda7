-- Two `with` queries that look up each language and problem of the query `page` only once.

languages as (
    select jsonb_object_agg(spelling, language_of(spelling)) as by_spelling
    from (select distinct spelling from page where spelling is not null) used
),

problems as (
    select jsonb_object_agg(problem_id, (
        select name from display_names n where (n.tenant, n.kind, n.id) = ({tenant}, 'problem', problem_id)
    )) as by_id
    from (select distinct problem_id from page where problem_id is not null) used
)
