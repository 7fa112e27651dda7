-- Keeps `accepted_submissions` current, whichever statement changes a verdict. Shadows are in no counter.

create or replace trigger submissions_accepted
    after update on submissions
    referencing old table as before new table as after
    for each statement
    execute function record_accept();
