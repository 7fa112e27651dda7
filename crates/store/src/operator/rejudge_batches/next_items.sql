-- Returns the waiting items that a running batch may start within its `open_max`: the submission, its generation,
-- whether it has a request, the request if the batch has a patch, and what was decided after the batch was created.

select
    i.submission_id, s.generation, r.submission_id is not null, case when b.patch is not null then r.body end,
    array(select key from jsonb_each_text(r.decided_at) where value::timestamptz > b.created_at),
    coalesce(
        s.state = 'cancelled' and s.updated_at > b.created_at
        or {is_replaced}
        -- Without a patch, it would only repeat the newer rejudge. A comparison does that on purpose.
        or b.patch is null and not b.is_shadow and (r.decided_at ->> 'rejudge')::timestamptz > b.created_at,
        false
    )
from rejudge_batches b
cross join lateral (
    (
        select submission_id, verdict_before is null as is_unjudged
        from rejudge_items
        where batch_id = b.id and state = 'waiting' and verdict_before is null
        order by submission_id
        limit {limit}
    )
    union
    (
        select submission_id, verdict_before is null as is_unjudged
        from rejudge_items
        where batch_id = b.id and state = 'waiting'
        order by submission_id
        limit {limit}
    )
    -- Submissions without a verdict go first, so that they are not judged twice.
    order by is_unjudged desc, submission_id
    limit least(
        {limit},
        greatest(
            b.open_max - (
                select count(*)
                from rejudge_items begun
                where begun.batch_id = b.id and begun.state = 'begun'
            ),
            0
        )
    )
) i
left join submissions s on s.id = i.submission_id and s.tenant = b.tenant
left join judge_requests r on r.submission_id = s.id and r.generation = s.generation
where b.id = {batch} and b.state = 'running'
order by i.submission_id
