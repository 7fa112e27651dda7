-- Counts the quarantined outbox rows and own events of each tenant that has any.

select tenant, count(*)
from (
    select s.tenant
    from outbox_events o
    join submissions s on s.id = o.aggregate_id
    where o.quarantined_at is not null and o.published_at is null and o.superseded_at is null
    union all
    select tenant from own_events where state = 'quarantined'
) q
group by tenant
order by tenant
