-- Makes a contest or course keep the points of its first score for each problem.

create or replace trigger counted_scores_scaled
    after insert on counted_scores
    for each row
    when (coalesce(new.contest_id, new.course_id) is not null and new.max_score > 0)
    execute function note_scope_scale();
