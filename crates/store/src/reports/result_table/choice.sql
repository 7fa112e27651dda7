-- Subquery: the row of `chosen_submissions` that covers the submission `s`, if there is one. The chosen submission then
-- replaces `s`, unless they're the same.
--
-- `deadline`: deadline (exclusive), or null. A submission that misses it replaces nothing.

select c.submission_id, c.is_withheld
from chosen_submissions c
where (c.tenant, c.course_id, c.contest_id, c.problem_id, c.user_id)
        = ({tenant}, coalesce(s.course_id, ''), coalesce(s.contest_id, ''), s.problem_id, s.user_id)
    and s.submitted_at <= c.chosen_at
    and ({deadline}::timestamptz is null or c.submitted_at < {deadline})
