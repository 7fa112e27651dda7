-- Returns one rejudge batch as JSON for `BatchRow`, with its changed verdicts, and the first failed and overtaken items.

with totals as (
    select
        state, verdict_before as before, verdict_after as after, count(*) as items,
        count(*) filter (where {is_unstable}) as unstable,
        count(*) filter (where coalesce(score_after, 0) < score_before) as lower,
        count(*) filter (where score_after > coalesce(score_before, 0)) as higher,
        count(*) filter (where score_before is distinct from score_after) as with_other_score
    from rejudge_items
    where batch_id = (select id from rejudge_batches where id = {id} and tenant = {tenant})
    group by 1, 2, 3
),

-- The new verdicts, without those that were left out when the batch was applied.
effective as (
    select * from totals where state in ('judged', 'applied') and after is not null
),

verdicts as (
    select before, after, sum(items) as count
    from effective
    group by before, after
)

select json_build_object(
    {fields},
    'items', (
        select coalesce(json_object_agg(state, items), '{{}}')
        from (select state, sum(items) as items from totals group by state) states
    ),
    'changes', (
        select coalesce(json_agg(v order by count desc, before, after), '[]')
        from verdicts v
        where before is distinct from after
    ),
    'unchanged', (select coalesce(json_agg(v order by count desc, before), '[]') from verdicts v where before = after),
    'unstable', (select coalesce(sum(unstable), 0) from totals where b.repeat > 1),
    'score_changes', (
        select json_build_object(
            'lower', coalesce(sum(lower), 0),
            'higher', coalesce(sum(higher), 0),
            'with_same_verdict', coalesce(sum(with_other_score) filter (where before = after), 0)
        )
        from effective
    ),
    -- The totals end these two scans at the last item in that state. items.sql explains the array.
    'overtaken', array(
        select submission_id
        from rejudge_items
        where batch_id = any(array[b.id]) and state = 'overtaken'
        order by batch_id, submission_id
        limit least(100, (select coalesce(sum(items), 0) from totals where state = 'overtaken'))
    ),
    'failures', (
        select coalesce(json_agg(f), '[]')
        from (
            select submission_id, message
            from rejudge_items
            where batch_id = any(array[b.id]) and state = 'failed'
            order by batch_id, submission_id
            limit least(100, (select coalesce(sum(items), 0) from totals where state = 'failed'))
        ) f
    )
)::text
from rejudge_batches b
where b.tenant = {tenant} and b.id = {id}
