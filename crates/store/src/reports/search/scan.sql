-- Scans the index for a search with many matches, newest first. Returns the matches, and the row at which the scan
-- reached its limit: the id, whether it matches, and whether it is that row.
--
-- Placeholder `rows` is the query of the rows to scan, with the newest first.

select submission_id, is_match, place = {scanned_max}
from (
    select
        submission_id,
        row_number() over (rows unbounded preceding) as place,
        (({spellings}::text[] is null or language = any({spellings})) and {has_words}) is true as is_match
    from ({rows} limit {scanned_max}) s
) scanned
where is_match or place = {scanned_max}
limit {limit}
