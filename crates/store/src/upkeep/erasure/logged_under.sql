-- Subquery: the logged events that the index `event_log_by_user` has under a user's or a submission's ID. The caller
-- has to check the tenant and the whole ID. `offset 0` keeps those conditions from choosing another index.

select
    position, tenant, aggregateid, payload ->> 'user_id' as user_id, payload ->> 'contest_id' as contest_id,
    payload ->> 'course_id' as course_id
from event_log
where aggregatetype = 'submission' and type <> 'SubmissionJudging'
    and left(coalesce(payload ->> 'user_id', aggregateid), 64) = left({id}, 64)
offset 0
