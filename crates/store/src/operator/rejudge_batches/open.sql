-- One page of each group of unfinished batches, in the field order of `OpenBatch`. Urgent lanes come first.
--
-- `page`: page number, modulo the group's number of pages

select
    b.id, tenant, state = 'running' as is_running, is_shadow, repeat > 1 as is_repeated,
    state = 'applying' as is_applying, selected_at is not null as is_selected, item_count, patch, pages
from (
    select
        *,
        (row_number() over (peers order by id) - 1) / {page_size} as page,
        (count(*) over peers - 1) / {page_size} + 1 as pages
    from rejudge_batches
    where finished_at is null
    window peers as (partition by lane, state in ('running', 'applying'))
) b
where page = {page} % pages
order by (select position from lanes where name = b.lane), b.id
