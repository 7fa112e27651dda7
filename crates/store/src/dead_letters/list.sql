-- Lists dead letters as JSON, newest first.
--
-- matching.sql describes $1 to $9.
--
-- $10: page size

select row_to_json(l)::text
from (
    {matching}
) l
order by l.id desc
limit $10
