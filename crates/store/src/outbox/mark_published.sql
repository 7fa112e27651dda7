-- Marks rows as published if their fence has not changed.
--
-- Each row's values are looked up by array position. For a join the planner would expect ten elements, and compare
-- every row with the whole array.
--
-- $1: event ids
-- $2: fences
-- $3: stream entry ids

update outbox_events o
set
    published_at = clock_timestamp(),
    stream_id = ($3::text[])[array_position($1::uuid[], o.event_id)],
    claimed_by = null,
    claim_until = null,
    last_error = null
where o.event_id = any($1)
    and o.claim_fence = ($2::bigint[])[array_position($1::uuid[], o.event_id)]
    and o.published_at is null
    and o.superseded_at is null
    -- The commit does not wait for the disk. If a crash loses the mark, the row is appended again and deduplicated.
    and (select set_config('synchronous_commit', 'off', true)) is not null
