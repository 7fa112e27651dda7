-- Queues a review of the gradings that a verdict or an exclusion may affect.

create or replace trigger submissions_graded
    after update of verdict_generation, verdict, excluded_at on submissions
    for each row
    when (new.verdict is not null and new.tenant not like '~%')
    execute function note_changed_evidence();
