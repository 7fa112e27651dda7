-- Locks the submissions that a run has added, in id order. Returns each, and its external id and change if it has one.

select submission_id, case when change is not null then external_id end, change
from (
    select
        i.submission_id, i.external_id,
        case
            when s.last_generation is null then 'has expired'
            when s.last_generation > 1 then 'was rejudged or excluded'
            when i.run_hash <> i.result_hash # coalesce(i.request_hash, 0) # coalesce(i.score_hash, 0)
                then 'was updated by another import'
        end as change
    from (select * from imported_submissions where run_id = {run} order by submission_id offset 0) i
    left join lateral (select last_generation from submissions where id = i.submission_id for update) s on true
    offset 0
) checked
