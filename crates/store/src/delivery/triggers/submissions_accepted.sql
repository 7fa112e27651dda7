-- Keeps `accepted_submissions` current, whichever statement changes a verdict. Shadows are in no counter.

create or replace trigger submissions_accepted
    after update of counted_verdict, excluded_at, created_at, backdated_to on submissions
    for each row
    when ((old.counted_verdict = 'accepted' or new.counted_verdict = 'accepted') and new.tenant not like '~shadow:%')
    execute function record_accept();
