-- Keeps the verdicts of excluded submissions out of the counters. Shadows are in no counter.

create or replace trigger submissions_excluded
    after update on submissions
    referencing old table as before new table as after
    for each statement
    execute function count_exclusion();
