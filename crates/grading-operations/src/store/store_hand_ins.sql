-- Stores the hand-ins of a grading, and makes their submissions the ones that count in the results. A hand-in whose
-- submission has just been deleted is left out.
--
-- Another submission than before is withheld until the review that this queues.
--
-- `withheld`: the users whose grades are withheld even if their submission is the same

-- The update only takes the lock that a review takes first too.
with locked as (
    insert into gradings as g (tenant, course_id, contest_id, problem_id)
    values ({tenant}, {course_id}, {contest_id}, {problem_id})
    on conflict (tenant, problem_id, course_id, contest_id) do update set has_unchecked_driver = g.has_unchecked_driver
    returning 1
),

given as (
    select
        unnest({user_ids}::text[]) as user_id,
        unnest({submission_ids}::uuid[]) as submission_id,
        unnest({details}::text[]) as details,
        unnest({memories}::text[])::jsonb as memory
    from locked
),

existing as (
    select given.*, s.created_at, statement_timestamp() as graded_at
    from given
    left join lateral (select created_at from submissions where id = given.submission_id for key share) s on true
    where given.submission_id is null or s.created_at is not null
),

queued as (
    {queue}
),

stored as (
    insert into hand_ins
        (tenant, course_id, contest_id, problem_id, user_id, submission_id, graded_at, details, memory, cleared_version)
    select
        {tenant}, {course_id}, {contest_id}, {problem_id}, user_id, submission_id, graded_at, details, memory,
        {cleared_version}
    from existing
    order by user_id
    on conflict (tenant, course_id, contest_id, problem_id, user_id) do update
    set
        submission_id = excluded.submission_id,
        graded_at = excluded.graded_at,
        details = excluded.details,
        memory = excluded.memory,
        cleared_version = excluded.cleared_version
)

insert into chosen_submissions as earlier
    (tenant, course_id, contest_id, problem_id, user_id, submission_id, submitted_at, chosen_at)
select
    {tenant}, {course_id}, {contest_id}, {problem_id}, user_id, submission_id, coalesce(created_at, graded_at), graded_at
from existing
-- This row never expires, so a student who has never had a submission doesn't get one.
where submission_id is not null
    or exists (select from submissions s where s.tenant = {tenant} and s.user_id = existing.user_id)
    or exists (select from user_stats u where u.tenant = {tenant} and u.user_id = existing.user_id)
order by user_id
on conflict (tenant, course_id, contest_id, problem_id, user_id) do update
set
    submission_id = excluded.submission_id,
    submitted_at = excluded.submitted_at,
    chosen_at = excluded.chosen_at,
    released_generation = case
        when earlier.submission_id = excluded.submission_id and earlier.user_id <> all({withheld}::text[])
            then earlier.released_generation
    end
