-- Deletes the accepts, scores and other records that outlive their submissions, and returns their number.
--
-- `has_scope`: whether the user stays in the rest of the tenant
-- `deltas`: id for the counter deltas

with accepts as (
    delete from accepted_submissions where {of_user} and {in_scope} returning *
),

scores as (
    delete from counted_scores where {of_user} and {in_scope} returning submission_id
),

chosen as (
    delete from chosen_submissions where {of_user} and {in_scope} returning 1
),

handed_in as (
    delete from hand_ins where {of_user} and {in_scope} returning 1
),

disqualified as (
    delete from disqualifications where {of_user} and {in_scope} returning 1
),

gone as (
    select submission_id from accepts
    union all
    select submission_id from scores
),

imported as (
    delete from imported_submissions where submission_id = any(array(select submission_id from gone))
),

-- Only the accepts of expired submissions still count. They must no longer solve a problem in the user's other scopes.
deltas as (
    insert into counter_moves (id, tenants, user_ids, problem_ids, contest_ids, course_ids, submits, accepts, eligible)
    select
        {deltas}, array_agg(tenant), array_agg(user_id), array_agg(problem_id), array_agg(contest_id),
        array_agg(course_id), array_agg(-1), array_agg(-1), array_agg(-1)
    from accepts
    where counts and {has_scope}
    having count(*) > 0
)

select (select count(*) from gone) + (select count(*) from chosen) + (select count(*) from handed_in)
    + (select count(*) from disqualified)
