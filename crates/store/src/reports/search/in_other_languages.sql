-- Subquery: the indexed submissions within the range of a sorted array of ids that aren't in the language. It's empty
-- for a null language. One scan replaces a lookup for each id, but it gives up if the ids are far apart.

select submission_id
from (
    select submission_id, language
    from submission_search
    where {language}::text is not null
        and tenant = {tenant}
        and submission_id between {ids}[1] and {ids}[cardinality({ids})]
    order by submission_id
    limit 10 * cardinality({ids})
) nearby
where language <> all({spellings})
