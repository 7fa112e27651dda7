-- Queues a review of the gradings of problems in which a comparison has kept verdicts, which are no longer outdated.

insert into grading_changes (tenant, problem_id, course_id, contest_id)
select tenant, problem_id, course_id, contest_id
from gradings
where tenant = {tenant} and problem_id in (
    select (select problem_id from submissions where id = i.submission_id)
    from rejudge_items i
    where i.batch_id = {id} and i.state = 'excluded'
)
