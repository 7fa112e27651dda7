-- Queues a review of a problem's gradings when its model solutions may have new verdicts.

create or replace trigger verifications_graded
    after update of revision on verifications
    for each row
    when (not new.is_checker_only)
    execute function note_changed_problem();
