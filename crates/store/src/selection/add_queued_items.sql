-- Adds all matches as the first items of a new rejudge batch.
--
-- matching.sql describes $1 to $21.
--
-- $22: batch id

with added as (
    insert into rejudge_items (batch_id, submission_id, verdict_before, score_before)
    select $22, s.id, s.verdict, s.score
    from (
        {matching}
    ) s
    returning 1
)

update rejudge_batches
set item_count = (select count(*) from added)
where id = $22
