-- Records how started items ended, and returns the new state of each. The trigger `rejudge_items_repeated` skips
-- items that have runs left.

-- Empty if another replica is working on the batch.
with locked_batch as (
    select id
    from rejudge_batches
    where id = {batch}
    for update skip locked
),

-- Materialized, so that the update locks only the items that have ended.
ended as materialized (
    select
        i.submission_id as id, s.verdict, s.score,
        case
            -- A shadow item follows its shadow, whatever happened to the original submission.
            when i.shadow_id is not null then coalesce(s.state, 'cancelled')
            -- Cancelling a rejudge lowers the generation again.
            when s.id is null or s.generation < i.generation then 'cancelled'
            -- The verdict counts even if a newer rejudge has started since.
            when s.verdict_generation = i.generation then 'judged'
            when s.generation > i.generation then 'overtaken'
            else s.state
        end as state
    from locked_batch
    join rejudge_items i on i.batch_id = {batch} and i.state = 'begun'
    left join submissions s on s.id = coalesce(i.shadow_id, i.submission_id)
)

update rejudge_items i
set
    state = m.state,
    verdict_after = case when m.state = 'judged' then m.verdict end,
    score_after = case when m.state = 'judged' then m.score end,
    updated_at = clock_timestamp()
from ended m
where m.state not in ('pending', 'judging') and {is_item}
returning i.state
