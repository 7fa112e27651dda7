-- Lists the oldest dead letters, each with the number of all that match.
--
-- matching.sql describes $1 to $9.
--
-- $10: whether their submission is parked on them
-- $11: page size

select l.id, count(*) over ()
from (
    {matching}
) l
where l.is_waited_for = $10
order by l.id
limit $11
