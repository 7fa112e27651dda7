-- Returns a plan whose first line has the planner's estimate of the number of matches.
--
-- matching.sql describes $1 to $21.
--
-- $22: whether to include cancelled submissions even if the state filter ($8) does not name them

explain
select 1
from (
    {matching}
) s
where ($22 or s.state <> 'cancelled' or $8 = 'cancelled')
