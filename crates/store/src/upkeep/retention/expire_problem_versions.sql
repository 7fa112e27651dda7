-- Deletes versions of problems that were replaced some time ago and that no request names. The delay is for transactions that have
-- read the current version and not yet stored their request. The foreign key of judge_requests protects any later one.
-- A version that isn't outdated stays too, because a confirmation or a kept verdict may depend on it.
--
-- `days`: days since the next version was uploaded

delete from problem_versions
where id = any(array(
    select v.id
    from problem_versions v
    where exists (
            select
            from problem_versions newer
            where (newer.tenant, newer.problem_id) = (v.tenant, v.problem_id)
                -- A variant of `problems verify` is never current, so it counts as replaced by itself.
                and newer.number >= v.number + case when {is_variant} then 0 else 1 end
                and newer.created_at < (select clock_timestamp() - {days} * interval '1 day')
        )
        and (starts_with(v.tenant, '~') or is_outdated(v.id, v.tenant, v.problem_id))
        and not exists (select from judge_requests where problem_version = v.id offset 0)
    order by v.id
    limit {limit}
    for update of v skip locked
))
