-- Returns the problems that have outdated the version that a comparison has judged with, in the field order of
-- `StaleProblem`.
--
-- `named`, `excludes_named`: the submissions that are left out, or the only ones that are applied

-- Usually there is none, and then no item is read.
with uploaded as materialized (
    select v.problem_id, max(v.number) as number
    from rejudge_batches b
    join problem_versions v on v.tenant = b.tenant
    where b.id = {batch}
        and v.problem_id = coalesce(b.selection ->> 'problem_id', v.problem_id)
        -- An upload commits a moment after it has taken its time.
        and v.created_at > b.created_at - interval '2 seconds'
    group by 1
),

compared as materialized (
    select distinct (
        select problem_version from judge_requests where submission_id = i.shadow_id order by generation desc limit 1
    ) as id
    from rejudge_items i
    where exists (select from uploaded)
        and i.batch_id = {batch}
        and i.state = 'judged'
        and (i.submission_id in (select unnest({named}::uuid[]))) <> {excludes_named}
)

select v.problem_id, min(v.number) as compared_version, uploaded.number as current_version
from compared
join problem_versions v using (id)
join uploaded on uploaded.problem_id = v.problem_id and uploaded.number > v.number
where is_outdated(v.id, (select tenant from rejudge_batches where id = {batch}), v.problem_id)
group by v.problem_id, uploaded.number
order by v.problem_id
