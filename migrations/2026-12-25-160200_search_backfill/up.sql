-- Counts the stored submissions and queues them for the indexer. It is a transaction of its own, so that it blocks no writer.

set local enable_seqscan = on;

-- One snapshot: what the triggers have counted meanwhile is subtracted.
insert into submission_changes (tenant, day, contest_id, state, verdict, delta)
select tenant, day, contest_id, state, verdict, sum(delta)
from (
    select tenant, date_bin('1 day', created_at, timestamptz 'epoch') as day, coalesce(contest_id, '') as contest_id, state,
           coalesce(verdict, '') as verdict, 1 as delta
    from submissions where not starts_with(tenant, '~shadow:')
    union all
    select tenant, day, contest_id, state, verdict, -delta from submission_changes
    union all
    select tenant, day, contest_id, state, verdict, -total from submission_counts
) s
group by 1, 2, 3, 4, 5;

-- The indexer takes the last row first, so recent submissions can be found first.
insert into submission_changes (tenant, day, contest_id, state, verdict, delta, submission_ids)
select tenant, 'epoch', '', 'pending', '', 0, array_agg(id)
from (select tenant, id, row_number() over (partition by tenant order by id desc) / 250 as chunk from submissions) s
where not starts_with(tenant, '~shadow:')
group by chunk, tenant
order by chunk desc;
