-- Leases due rows in fair order, and moves each lane's clock to the highest tag that was claimed.
--
-- A row's fair tag is its place in that order. A head is the first waiting rows of one destination.
--
-- $1: the replica that gets the leases
-- $2: length of a lease in ms
-- $3: destination of each head
-- $4: the most rows to claim from each head
-- $5: how many ids of $6 belong to each head
-- $6: event ids of all heads, one head after the other
-- $7: how far above its lane's clock a tag may be and still move the clock
-- $8: submissions whose users are skipped in their lanes

with head as (
    select
        destination, room,
        $6[(sum(size) over (order by place))::int - size + 1:(sum(size) over (order by place))::int] as ids
    from unnest($3, $4, $5) with ordinality as head (destination, room, size, place)
),

skipped_user as materialized (
    select distinct s.*
    from unnest($8::uuid[]) as deferred (id)
    cross join lateral (select lane, tenant, user_id from submissions where id = deferred.id offset 0) s
),

claimed as (
    update outbox_events o
    set
        claimed_by = $1,
        claimed_at = clock_timestamp(),
        claim_until = clock_timestamp() + $2 * interval '1 ms',
        claim_fence = claim_fence + 1,
        attempt_count = attempt_count + 1
    -- `any(array(...))` keeps a generic plan from joining the whole table.
    where o.event_id = any(array(
        select due.event_id
        from head
        cross join lateral (
            select e.event_id
            from outbox_events e
            where e.event_id = any(head.ids)
                and e.destination = head.destination
                and coalesce(e.published_at, e.superseded_at, e.quarantined_at) is null
                and not exists (select from lanes where name = substr(head.destination, 7) and paused)
                -- The clock may have been set back, or have jumped in a failover. So a due time or a lease also counts
                -- as over if it was set in the future, or is further off than any that the service sets.
                and (
                    e.available_at <= clock_timestamp()
                    or greatest(e.occurred_at, e.claimed_at) > clock_timestamp()
                    or e.available_at > clock_timestamp() + interval '1 day'
                )
                and (
                    e.claim_until is null
                    or e.claim_until <= clock_timestamp()
                    or e.claimed_at > clock_timestamp()
                    or e.claim_until > clock_timestamp() + interval '1 hour'
                )
                and (e.destination not in (select 'judge:' || lane from skipped_user) or not exists (
                    select
                    from (select lane, tenant, user_id from submissions where id = e.aggregate_id offset 0) s
                    join skipped_user using (lane, tenant, user_id)
                ))
                -- An event waits for the earlier events of its submission, leased ones too. Sequence number 1 is an
                -- intent, so number 2 has no earlier event.
                and (e.destination <> 'events' or e.aggregate_sequence <= 2 or not exists (
                    select
                    from outbox_events earlier
                    where earlier.aggregate_id = e.aggregate_id
                        and earlier.aggregate_sequence < e.aggregate_sequence
                        and earlier.destination = 'events'
                        and earlier.published_at is null
                        and earlier.superseded_at is null
                    offset 0
                ))
            order by e.fair_tag, e.event_id
            limit head.room
            for update skip locked
        ) due
    ))
        -- The commit does not wait for the disk. If a crash loses the lease, the row is appended again and
        -- deduplicated.
        and (select set_config('synchronous_commit', 'off', true)) is not null
    returning
        o.event_id, o.claim_fence, o.aggregate_id, o.aggregate_sequence, o.generation, o.destination, o.event_type,
        o.schema_version, o.cause, o.payload, o.fair_tag,
        (extract(epoch from o.occurred_at) * 1000)::bigint as occurred_ms,
        o.replay,
        -- A subquery here still sees the old row.
        o.claim_fence > 1
            and (select claim_until is not null from outbox_events where event_id = o.event_id) as had_expired
),

clock as (
    update lane_clocks c
    set virtual_tag = (select max(tag) from unnest(lane.tags) tag where tag < c.virtual_tag + $7)
    from (
        select substr(destination, 7) as name, array_agg(fair_tag) as tags
        from claimed
        where destination <> 'events'
        group by destination
    ) lane
    where c.lane = lane.name
        and c.virtual_tag < (select max(tag) from unnest(lane.tags) tag where tag < c.virtual_tag + $7)
)

select
    event_id, claim_fence, aggregate_id, aggregate_sequence, generation, destination, event_type, schema_version,
    cause, payload, occurred_ms, replay, had_expired
from claimed
order by fair_tag, event_id
