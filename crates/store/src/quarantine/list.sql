-- Lists quarantined rows as JSON, newest first.
--
-- matching.sql describes $1 to $3.
--
-- $4: page size

select row_to_json(q)::text
from (
    {matching}
) q
order by q.event_id desc
limit $4
