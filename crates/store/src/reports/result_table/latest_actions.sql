-- Returns a text that changes with each action of the tenant's operators. The audit log only records the beginning of a
-- rejudge batch or a grading, so their ends are added.

select row(
    -- Actions don't always commit in the order of their ids, so the newest one isn't enough.
    array(select id from operator_actions where tenant = any(array[{tenant}]) order by tenant desc, id desc limit 100),
    array(select id from (select id, tenant from rejudge_batches where finished_at is null offset 0) b
          where tenant = {tenant} order by id),
    (select max(chosen_at) from chosen_submissions where tenant = {tenant} and course_id = {course_id}),
    (select max(chosen_at) from chosen_submissions where tenant = {tenant} and {course_id}::text is null)
)::text
