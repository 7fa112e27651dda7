-- Counts the matching submissions that have no request, among those that count.sql counts for a preview.
--
-- matching.sql describes $1 to $21.
--
-- $22: maximum number of rows to scan
-- $23: maximum number of matches to examine

select count(*)
from (
    select s.id
    from (
        {matching}
    ) s
    where s.state <> 'cancelled' or $8 = 'cancelled'
    limit $23
) counted
where not exists (select from judge_requests r where r.submission_id = counted.id offset 0)
