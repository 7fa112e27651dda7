-- Returns a plan whose first line has the planner's estimate of the number of matches.
--
-- matching.sql describes $1 to $15.
--
-- $16: whether to include cancelled submissions even if the state filter ($8) does not name them

explain
select 1
from (
    {matching}
) s
where ($16 or s.state <> 'cancelled' or $8 = 'cancelled')
