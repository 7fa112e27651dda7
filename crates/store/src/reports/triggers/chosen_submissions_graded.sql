-- Queues a review of a grading that has lost a student.

create or replace trigger chosen_submissions_graded
    after delete on chosen_submissions
    for each row
    execute function note_changed_evidence();
