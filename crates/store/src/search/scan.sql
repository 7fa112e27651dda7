-- Scans the index for a search with many matches, newest first. Returns the matches, and the row at which the scan
-- reached its limit: the id, whether it matches, and whether it is that row.
--
-- Placeholder `rows` is the query of the rows to scan, with the newest first. `has_words` is the condition on $2.
--
-- $1: tenant
-- $2: folded words
-- $3: language, or null
-- $4: the only ids to look at, or null
-- $5: lower bound of the ids (exclusive)
-- $6: upper bound of the ids (exclusive)
-- $7: maximum number of rows to scan
-- $8: maximum number of rows to return

select submission_id, is_match, place = $7
from (
    select
        submission_id,
        row_number() over (rows unbounded preceding) as place,
        (($3::text is null or language = $3) and {has_words}) is true as is_match
    from ({rows} limit $7) s
) scanned
where is_match or place = $7
limit $8
