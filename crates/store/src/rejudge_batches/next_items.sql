-- Returns the waiting items that a running batch may start within its `open_max`: the submission, its generation,
-- whether it has a request, and the request if the batch has a patch.
--
-- $1: batch id
-- $2: maximum number of items

select i.submission_id, s.generation, r.submission_id is not null, case when b.patch is not null then r.body end
from rejudge_batches b
cross join lateral (
    (
        select submission_id, verdict_before is null as is_unjudged
        from rejudge_items
        where batch_id = b.id and state = 'waiting' and verdict_before is null
        order by submission_id
        limit $2
    )
    union
    (
        select submission_id, verdict_before is null as is_unjudged
        from rejudge_items
        where batch_id = b.id and state = 'waiting'
        order by submission_id
        limit $2
    )
    -- Submissions without a verdict go first, so that they are not judged twice.
    order by is_unjudged desc, submission_id
    limit least(
        $2,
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
where b.id = $1 and b.state = 'running'
order by i.submission_id
