-- Returns the open comparisons of a problem, or of a table's contest or course, for `OpenComparison`. Those of single
-- submissions or users are left out, and so are those of another contest or course.
--
-- `contest_id`, `course_id`: of the table, or null

select b.id, selected.problem_id
from (select * from rejudge_batches where tenant = {tenant} order by id desc limit 1000) b
cross join lateral jsonb_to_record(b.selection)
    as selected (problem_id text, contest_id text, course_id text, user_id text, external_id text, ids jsonb)
where b.is_shadow
    and b.state in ('running', 'paused', 'compared')
    and num_nonnulls(selected.user_id, selected.external_id, selected.ids) = 0
    and (
        selected.contest_id = {contest_id}::text
        or selected.course_id = {course_id}::text
        or selected.problem_id is not null
            and (
                num_nonnulls(selected.contest_id, selected.course_id) = 0
                or num_nonnulls({contest_id}::text, {course_id}::text) = 0
            )
    )
order by b.id desc
