-- Takes a grading's `changes` off the queue, and records for its hand-ins which verdict gives a grade and whether the
-- download is cleared for `version`. A hand-in that has been replaced meanwhile is left alone.

with taken as (
    delete from grading_changes
    where id = any(array(select id from grading_changes where id = any({changes}) order by id for update))
    returning 1
),

given as materialized (
    select
        unnest({submission_ids}::uuid[]) as decided_id,
        unnest({graded_ats}::timestamptz[]) as decided_at,
        unnest({generations}::integer[]) as generation,
        unnest({are_cleared}::boolean[]) as is_cleared
    where exists (select from taken)

    -- A grading that was stored without its details has nothing to review.
    union all
    select s.id, null, s.verdict_generation, false
    from (select * from chosen_submissions where {of_grading}) c
    cross join lateral (select id, verdict_generation from submissions where id = c.submission_id offset 0) s
    where not exists (select from hand_ins where submission_id = s.id and details is not null offset 0)
),

cleared as (
    update hand_ins
    set cleared_version = {version}
    from given
    where {of_grading} and (submission_id, graded_at) = (decided_id, decided_at)
        and is_cleared and cleared_version is distinct from {version}
),

checked as (
    update gradings
    set has_unchecked_driver = {has_unchecked_driver}
    where {of_grading} and has_unchecked_driver <> {has_unchecked_driver} and exists (select from taken)
)

update chosen_submissions
set released_generation = generation
from given
where {of_grading} and submission_id = decided_id and chosen_at = coalesce(decided_at, chosen_at)
    and released_generation is distinct from generation
