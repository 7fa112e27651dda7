-- Queues a review of a problem's gradings after an upload.

create or replace trigger problem_versions_graded
    after insert on problem_versions
    for each row
    execute function note_changed_problem();
