-- Keeps `problem_scales` current. A version without points leaves the scale as it is, because older scores still count.

create or replace trigger problem_versions_scaled
    after insert on problem_versions
    for each row
    when (new.is_scored and new.tenant not like '~%')
    execute function note_problem_scale();
