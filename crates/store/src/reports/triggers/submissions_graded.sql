-- Queues a review of the gradings that a verdict, a canceled rejudge or an exclusion may affect.

create or replace trigger submissions_graded
    after insert or update of state, verdict, excluded_at on submissions
    for each row
    when (new.state = 'judged' and new.tenant not like '~%')
    execute function note_changed_evidence();
