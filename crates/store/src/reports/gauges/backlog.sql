-- Returns for each destination the number of unpublished rows (up to `COUNT_MAX`) and the age of the oldest in seconds.
-- A deferred job has no age: it waits for a repair, not for its turn. A resent event's age starts over.
-- This scans the partial index of due rows.

select d.destination, coalesce(b.rows, 0), coalesce(b.oldest, 0)
from (select 'judge:' || name as destination from lanes union all select 'events') d
cross join lateral (
    select count(*) as rows, extract(epoch from clock_timestamp() - min(due.waits_since))::float8 as oldest
    from (
        select case
            when o.destination = 'events' and o.replay > 0 then o.available_at
            when o.fair_tag < {first_deferred_tag} then o.occurred_at
        end as waits_since
        from outbox_events o
        where o.destination = d.destination
            and o.published_at is null
            and o.superseded_at is null
            and o.quarantined_at is null
        limit 100000
    ) due
) b
union all
select 'own-events', count(*), coalesce(extract(epoch from clock_timestamp() - min(changed_at))::float8, 0)
from (select changed_at from own_events where state = 'pending' order by serial limit 100000) pending
having exists (select from own_aggregates)
