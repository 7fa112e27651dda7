-- Records what the current verdicts mean for stored hand-ins: whether each grade is withheld, and whether its download
-- is cleared for `version`. A hand-in that has been replaced meanwhile is left alone.

with given as (
    select
        unnest({submission_ids}::uuid[]) as marked_id,
        unnest({graded_ats}::timestamptz[]) as marked_at,
        unnest({are_withheld}::boolean[]) as is_now_withheld,
        unnest({are_cleared}::boolean[]) as is_cleared
),

cleared as (
    update hand_ins
    set cleared_version = {version}
    from given
    where {of_grading} and (submission_id, graded_at) = (marked_id, marked_at)
        and is_cleared and cleared_version is distinct from {version}
)

update chosen_submissions
set is_withheld = is_now_withheld
from given
where {of_grading} and (submission_id, chosen_at) = (marked_id, marked_at) and is_withheld <> is_now_withheld
