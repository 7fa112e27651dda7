-- Counts the open dead letters that have no parked submission.
--
-- matching.sql describes $1 to $8.

select count(*)
from (
    {matching}
) l
where not l.is_waited_for
