-- Returns one quarantined row as JSON, and its payload.
--
-- matching.sql describes $1 to $3.
--
-- $4: event id

select
    row_to_json(q)::text,
    coalesce(
        (select payload from outbox_events p where p.event_id = q.event_id),
        (select payload from own_events p where p.event_id = q.event_id)
    )
from (
    {matching}
) q
where q.event_id = $4
