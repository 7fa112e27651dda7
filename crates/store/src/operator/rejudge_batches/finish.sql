-- Finishes a batch that has no item in progress and will start no more. A running shadow batch becomes `compared`.
--
-- Without `offset 0`, the planner could read all items in a state into a hash table, instead of stopping at the first.
--
-- A graded hand-in's new verdict shows in the results once it's reviewed, which may take a verification. The batch
-- waits up to 10 seconds for that.

update rejudge_batches b
set
    state = case
        when b.state = 'running' and b.is_shadow then 'compared'
        when b.state in ('running', 'applying') then 'done'
        else b.state
    end,
    -- A comparison that was applied has the counts from when it was compared.
    item_counts = null,
    finished_at = clock_timestamp(),
    updated_at = clock_timestamp()
where b.id = {batch}
    and b.finished_at is null
    and (
        b.state = 'cancelled'
        or b.state = 'applying'
            and not exists (
                select 1
                from rejudge_items i
                where i.batch_id = b.id
                    and i.state = 'judged'
                    and i.shadow_id is not null
                offset 0
            )
        or b.state = 'running'
            and b.selected_at is not null
            and not exists (select 1 from rejudge_items i where i.batch_id = b.id and i.state = 'waiting' offset 0)
    )
    and not exists (select 1 from rejudge_items i where i.batch_id = b.id and i.state = 'begun' offset 0)
    and case
        when b.is_shadow and b.state <> 'applying' then true
        when exists (select 1 from grading_changes c where c.tenant = b.tenant offset 0) or exists (
            select 1
            from verifications v
            where v.finished_at is null and exists (
                select 1 from problem_versions p join gradings g using (tenant, problem_id)
                where p.id = v.version_id and p.tenant = b.tenant
                offset 0
            )
            offset 0
        ) then not exists (
            select 1
            from rejudge_items i
            where i.batch_id = b.id and i.updated_at > clock_timestamp() - interval '10 seconds'
            offset 0
        )
        else true
    end
