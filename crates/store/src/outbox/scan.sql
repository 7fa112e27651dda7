-- The next waiting rows of some destinations, queue by queue, in the field order of `FoundRow`.
--
-- $1: destinations
-- $2, $3: for each, the fair tag and the id after which the page starts
-- $4: maximum number of rows of each

select e.*
from unnest($1::text[], $2::bigint[], $3::uuid[]) as start (destination, fair_tag, event_id)
cross join lateral (
    select destination, fair_tag, event_id, cause
    from outbox_events
    where destination = start.destination
        and (fair_tag, event_id) > (start.fair_tag, start.event_id)
        and published_at is null
        and superseded_at is null
        and quarantined_at is null
    order by fair_tag, event_id
    limit $4
) e
order by e.event_id
