-- Lists rejudge batches as JSON for `BatchRow`, newest first, without their changes and failures. The second column
-- says whether the items had to be counted.
--
-- `before`: only batches with a lower id

select
    json_build_object(
        {fields},
        'items', coalesce(stored.counts, (
            select coalesce(jsonb_object_agg(state, number), '{{}}')
            from (select state, count(*) as number from rejudge_items where batch_id = b.id group by state) counted
        )),
        'changes', '[]'::json,
        'failures', '[]'::json
    )::text,
    stored.counts is null
from rejudge_batches b
cross join lateral (select case when b.finished_at is not null then b.item_counts end as counts) stored
where b.tenant = {tenant} and b.id < {before}
order by b.id desc
limit {limit}
