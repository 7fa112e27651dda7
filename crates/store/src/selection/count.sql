-- Counts matching submissions by state and verdict, largest group first.
--
-- matching.sql describes $1 to $21.
--
-- $22: maximum number of rows to scan
-- $23: whether to include cancelled submissions even if the state filter ($8) does not name them
-- $24: maximum number of matches to count

select state, verdict, count(*)
from (
    select s.state, s.verdict
    from (
        {matching}
    ) s
    where ($23 or s.state <> 'cancelled' or $8 = 'cancelled')
    limit $24
) counted
group by 1, 2
order by 3 desc, 1, 2
