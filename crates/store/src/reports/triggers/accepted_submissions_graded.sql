-- Queues a review of the gradings that an erased accept may have proven.

create or replace trigger accepted_submissions_graded
    after delete on accepted_submissions
    for each row
    execute function note_changed_evidence();
