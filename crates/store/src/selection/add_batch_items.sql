-- Adds the next matches after a rejudge batch's cursor as items, and returns their ids. Submissions that are newer than
-- the batch are left out. So are cancelled ones, unless the state filter ($8) names them.
--
-- matching.sql describes $1 to $15.
--
-- $16: batch id
-- $17: page size

with found as (
    select s.id, s.verdict
    from (
        {matching}
    ) s
    where (s.state <> 'cancelled' or $8 = 'cancelled')
        and s.id > coalesce(
            (select selected_until from rejudge_batches where id = $16),
            '00000000-0000-0000-0000-000000000000'
        )
        and s.created_at <= (select created_at from rejudge_batches where id = $16)
        and not exists (
            select 1
            from rejudge_items i
            where i.batch_id = $16 and i.submission_id = s.id
            offset 0
        )
    order by s.id
    limit $17
),

added as (
    insert into rejudge_items (batch_id, submission_id, verdict_before)
    select $16, id, verdict
    from found
    on conflict do nothing
)

select id
from found
