-- Ends unfinished items without a verdict, and returns each submission with its shadow. An item that never began gets
-- generation 0, which no submission has.
--
-- $1: batch id
-- $2: submission ids; null for all
-- $3: the new state

update rejudge_items
set state = $3, generation = coalesce(generation, 0), updated_at = clock_timestamp()
where batch_id = $1
    and state in ('waiting', 'begun')
    and ($2::uuid[] is null or submission_id in (select unnest($2)))
returning submission_id, shadow_id
