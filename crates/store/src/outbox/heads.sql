-- The first unpublished rows of each destination, built from the previous heads.
-- $1 their snapshot, $2 their rows, $7 the length of a head.
-- For each previous head: $3 its destination, $4 and $5 the key after which it continues (null: no rows followed), $6 extra length.
with previous_or_new as materialized (
    -- `coalesce` keeps the planner from scanning a partial index instead.
    select destination, fair_tag, event_id from outbox_events
    where event_id = any($2) and coalesce(published_at, superseded_at, quarantined_at) is null
    union all
    -- Transactions that were running in the previous snapshot, and those that began after it.
    select e.* from (
        select id::text::bigint, id::text::bigint + 1 from pg_snapshot_xip($1::pg_snapshot) id
        where pg_visible_in_snapshot(id, pg_current_snapshot())
        union all
        select pg_snapshot_xmax($1::pg_snapshot)::text::bigint, pg_snapshot_xmax(pg_current_snapshot())::text::bigint
    ) as transactions (first, until)
    cross join lateral (
        select destination, fair_tag, event_id from outbox_events
        where written_by >= first and written_by < until and published_at is null and superseded_at is null and quarantined_at is null
        order by written_by offset 0
    ) e
), destinations as (
    select destination, weight, position, $7 + coalesce(extra, 0) as size,
           -- A destination without a previous head is read from its start.
           case when extra is null then -9223372036854775807 else after_tag end as after_tag,
           coalesce(after_id, '00000000-0000-0000-0000-000000000000') as after_id
    from (select 'judge:' || name, case when paused then 0 else weight end, position from lanes
          union all
          select 'events', 1, null) as known (destination, weight, position)
    left join unnest($3, $4, $5, $6) as previous (destination, after_tag, after_id, extra) using (destination)
)
select pg_current_snapshot()::text, d.destination, d.weight, coalesce(head.ids, '{}'),
       case when cardinality(head.ids) = d.size then head.last_tag end
from destinations d
cross join lateral (
    select array_agg(event_id order by fair_tag, event_id) as ids, max(fair_tag) as last_tag
    from (
        -- Not sorted again, so the second part is read only as far as it is needed.
        (select distinct fair_tag, event_id from previous_or_new
         where destination = d.destination and (d.after_tag is null or (fair_tag, event_id) <= (d.after_tag, d.after_id))
         order by fair_tag, event_id limit d.size)
        union all
        (select fair_tag, event_id from outbox_events
         where d.after_tag is not null and destination = d.destination and (fair_tag, event_id) > (d.after_tag, d.after_id)
           and published_at is null and superseded_at is null and quarantined_at is null
         order by fair_tag, event_id limit d.size)
        limit d.size
    ) first_rows
) head
order by d.position
