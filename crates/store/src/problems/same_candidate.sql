-- Returns the verification of a problem's candidate if that has this content and gets the same checks. One that was
-- stopped, has timed out or has a canceled job can't be resumed.

select v.id
from verifications v
join problem_versions p on p.id = v.version_id
where (p.tenant, p.problem_id) = ({variants_tenant}, {problem_id})
    and (p.definition, p.details) = ({definition}, {details})
    and v.is_checker_only = {is_checker_only}
    and v.plan -> 'skips_programs' = {plan}::jsonb -> 'skips_programs'
    and v.failure is null
    and not jsonb_path_exists(v.plan, '$.entries[*].ending ? (@.is_cancelled == true)')
    and coalesce(v.finished_at, clock_timestamp()) < v.deadline_at
