-- Shadows are in no counter, not even under their hidden tenant.
create or replace trigger submissions_excluded after update of counted_verdict, excluded_at on submissions for each row
    when ((old.excluded_at is not null or new.excluded_at is not null) and new.tenant not like '~shadow:%')
    execute function count_exclusion();
create or replace trigger submissions_accepted after update of counted_verdict, excluded_at, created_at on submissions for each row
    when ((old.counted_verdict = 'accepted' or new.counted_verdict = 'accepted') and new.tenant not like '~shadow:%')
    execute function record_accept();
