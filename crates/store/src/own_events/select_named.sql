-- Creates one replay item for each aggregate with a selected event.
--
-- matching.sql describes $1 to $4.
--
-- $5: replay id

insert into event_replay_items (replay_id, submission_id, from_sequence, is_own)
select $5, aggregate_key, min(sequence), true
from (
    {matching}
) selected
group by aggregate_key
