-- Lists the ids of open dead letters that have no parked submission, oldest first.
--
-- matching.sql describes $1 to $8.
--
-- $9: page size

select l.id
from (
    {matching}
) l
where not l.is_waited_for
order by l.id
limit $9
