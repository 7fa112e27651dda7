-- Subquery of the statements that read dead letters: those that match a `TenantScope` and a `Filter`, with the fields
-- of `DeadLetter`.
--
-- Placeholder `index_condition` repeats the filter whose index the plan should use. `has_words` is the condition on $9.
--
-- $1: tenant
-- $2: whether to include dead letters without a known submission
-- $3: true for open ones, false for resolved ones, null for both
-- $4: cause class, or null
-- $5: actor that wrote them, or null
-- $6: problem id, or null
-- $7: earliest creation time, or null
-- $8: only dead letters with a lower id
-- $9: folded words that the submission must have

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
where (s.tenant = $1 or $2 and s.id is null)
    and {index_condition}
    and ($3::bool is null or (d.resolved_at is null) = $3)
    and ($4::text is null or d.cause_class = $4)
    and ($5::text is null or d.boundary = $5)
    and ($6::text is null or s.problem_id = $6)
    and ($7::timestamptz is null or d.created_at >= $7)
    and d.id < $8
    and {has_words}
