-- Lists dead letters as JSON, newest first.
--
-- matching.sql describes $1 to $8.
--
-- $9: page size

select row_to_json(l)::text
from (
    {matching}
) l
order by l.id desc
limit $9
