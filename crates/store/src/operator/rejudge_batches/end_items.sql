-- Ends unfinished items without a verdict, and returns each submission with its shadow. An item that never began gets
-- generation 0, which no submission has.
--
-- `ids`: submission ids; null for all

update rejudge_items
set state = {state}, generation = coalesce(generation, 0), updated_at = clock_timestamp()
where batch_id = {batch}
    and state in ('waiting', 'begun')
    and ({ids}::uuid[] is null or submission_id in (select unnest({ids}::uuid[])))
returning submission_id, shadow_id
