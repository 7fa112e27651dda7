-- Returns the users of a page who have stored submissions that only the deadline leaves out, each with their number.

select user_id, count(*)
from submissions
where state <> 'cancelled'
    and excluded_at is null
    and {in_time} is not true
    and {in_page}
group by user_id
