-- Condition for updates: `i` is the batch's item for submission `m.id`, and is in this state.
--
-- It leaves the planner only a lookup by key. With a plain join, it would compare every item in that state with each
-- id, because the statistics usually date from a time when no batch was running. The lock makes it check the state
-- again after a concurrent update.

i.ctid = (
    select ctid
    from rejudge_items
    where batch_id = {batch} and submission_id = m.id and state = {state}
    for update
)
