-- Each submission that has ever counted as accepted, once for each scope: overall, its contest and its course. A
-- reconstructed row has no known submission. Each kind of scope is a branch of its own, so that it can use its index.

create or replace view accepted_submissions_scoped as
with accepted as not materialized (
    select tenant, contest_id, course_id, problem_id, user_id, submitted_at,
           case when not is_reconstructed then submission_id end as submission_id, accepted_at, counts
    from accepted_submissions
)
select tenant, 'all'::text collate "C" as scope_kind, ''::text collate "C" as scope_id,
       problem_id, user_id, submitted_at, submission_id, accepted_at, counts
from accepted
union all
select tenant, 'contest', contest_id, problem_id, user_id, submitted_at, submission_id, accepted_at, counts
from accepted where contest_id is not null
union all
select tenant, 'course', course_id, problem_id, user_id, submitted_at, submission_id, accepted_at, counts
from accepted where course_id is not null;
