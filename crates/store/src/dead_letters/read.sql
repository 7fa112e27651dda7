-- Returns one dead letter as JSON, and its payload.
--
-- matching.sql describes $1 to $9.
--
-- $10: id of the dead letter

select row_to_json(l)::text, (select payload from dead_letters p where p.id = l.id)
from (
    {matching}
) l
