-- Returns the newest comparisons that wait for a decision, in the field order of `Undecided`. A running one waits if it
-- has nothing left to start, has new verdicts to apply, and has started nothing for five minutes.

select b.id, {name} as name, coalesce(begun.last_at, b.updated_at) as since, begun.number as unfinished
from rejudge_batches b
cross join lateral (
    select count(*) as number, max(i.updated_at) as last_at
    from rejudge_items i
    where i.batch_id = b.id and i.state = 'begun'
) begun
where b.tenant = {tenant}
    and b.is_shadow
    and b.state in ('compared', 'running')
    and (
        b.state = 'compared'
        or b.selected_at is not null
            and begun.last_at < clock_timestamp() - interval '5 minutes'
            and not exists (select from rejudge_items i where i.batch_id = b.id and i.state = 'waiting' offset 0)
            and exists (
                select from rejudge_items i
                where i.batch_id = b.id and i.state = 'judged' and i.shadow_id is not null
                offset 0
            )
    )
order by b.id desc
limit 5
