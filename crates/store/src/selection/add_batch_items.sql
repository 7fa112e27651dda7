-- Adds the first matches in the id range as items of a rejudge batch, and returns their ids. Submissions that are newer
-- than the batch are left out. So are cancelled ones, unless the state filter ($8) names them.
--
-- matching.sql describes $1 to $21.
--
-- $22: batch id
-- $23: page size

with found as (
    select s.id, s.verdict, s.score
    from (
        {matching}
    ) s
    where (s.state <> 'cancelled' or $8 = 'cancelled')
        and s.created_at <= (select created_at from rejudge_batches where id = $22)
        and not exists (
            select 1
            from rejudge_items i
            where i.batch_id = $22 and i.submission_id = s.id
            offset 0
        )
    order by s.id
    limit $23
),

added as (
    insert into rejudge_items (batch_id, submission_id, verdict_before, score_before)
    select $22, id, verdict, score
    from found
    on conflict do nothing
)

select id
from found
