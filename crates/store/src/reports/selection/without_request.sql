-- Counts the matching submissions that have no request, among those that count.sql counts for a preview.

select count(*)
from (
    select s.id
    from (
        {matching}
    ) s
    where s.state <> 'cancelled' or {with_cancelled}
    limit {counted_max}
) counted
where not exists (select from judge_requests r where r.submission_id = counted.id offset 0)
