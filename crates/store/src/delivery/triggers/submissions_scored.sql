-- Keeps `counted_scores` current, whichever statement changes a score. Shadows are in no counter.

create or replace trigger submissions_scored
    after update of score, excluded_at, created_at, backdated_to on submissions
    for each row
    when (coalesce(old.score, new.score) is not null and new.tenant not like '~shadow:%')
    execute function record_score();
