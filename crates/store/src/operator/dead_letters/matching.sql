-- Subquery of the statements that read dead letters: those that match a `TenantScope` and a `Filter`, with the fields
-- of `DeadLetter`.
--
-- Placeholder `index_condition` repeats the filter whose index the plan should use.
--
-- `include_unowned`: whether to include dead letters without a known submission
-- `is_open`: true for open ones, false for resolved ones, null for both
-- `boundary`: actor that wrote them, or null
-- `has_problem`: false for those without a known submission, or null
-- `since`: earliest creation time, or null
-- `before`: only dead letters with a lower id

select
    d.id, d.boundary, d.cause_class, d.summary, d.message, d.created_at, d.submission_id, d.generation,
    s.problem_id,
    s.state as submission_state,
    octet_length(d.payload) as payload_bytes,
    coalesce(
        d.resolved_at is null and s.state = 'parked' and coalesce(d.generation = s.generation, true),
        false
    ) as is_waited_for,
    d.resolved_at, d.resolved_by, d.resolution
from dead_letters d
left join submissions s on s.id = d.submission_id
where (s.tenant = {tenant} or {include_unowned} and s.id is null)
    and {index_condition}
    and ({is_open}::bool is null or (d.resolved_at is null) = {is_open})
    and ({cause_class}::text is null or d.cause_class = {cause_class})
    and ({boundary}::text is null or d.boundary = {boundary})
    and ({problem_id}::text is null or s.problem_id = {problem_id})
    and ({has_problem}::bool is null or (s.id is not null) = {has_problem})
    and ({since}::timestamptz is null or d.created_at >= {since})
    and d.id < {before}
    and {has_words}
