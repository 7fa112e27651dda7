-- Returns the users of a page for whom the counters have more verdicts than are stored, each with the difference.
--
-- in_scope.sql describes $1 to $5.
--
-- $6: the page's last user, or null

select user_id, sum(submits)::bigint
from (
    {counted}
    union all
    select user_id, -1
    from submissions
    where verdict is not null
        and excluded_at is null
        and (coalesce($2, $3) is null or not starts_with(verdict, 'compile_'))
        and {in_scope}
) both_counts
where $6::text is null or user_id <= $6
group by user_id
having sum(submits) > 0
