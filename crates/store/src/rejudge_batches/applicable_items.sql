-- Returns each of these items with the generation that its shadow's verdict may follow, or null.
--
-- $1: batch id
-- $2: submission ids

select i.submission_id, (
    {applicable}
)
from rejudge_items i
where i.batch_id = $1 and i.submission_id = any($2)
