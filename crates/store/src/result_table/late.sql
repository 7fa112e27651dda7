-- Returns the users of a page who have stored submissions that only the deadline leaves out, each with their number.
--
-- cells.sql describes $1 to $10.

select user_id, count(*)
from submissions
where state <> 'cancelled'
    and excluded_at is null
    and ($6::text is null or problem_id = $6)
    and ($10::text is null or user_id <= $10)
    and {in_time} is not true
    and {in_scope}
group by user_id
