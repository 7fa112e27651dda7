-- Finds the runs that have not ended in time.

select tenant, id
from (
    select tenant, id, state, created_at
    from submissions
    where {is_run}
    offset 0
) run
where state in ('pending', 'judging') and created_at < clock_timestamp() - {lifetime_minutes} * interval '1 minute'
limit {limit}
