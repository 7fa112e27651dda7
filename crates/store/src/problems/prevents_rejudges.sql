-- Whether a problem was deleted and not uploaded again, and has no submission in the long form.

select exists (select from problem_versions where (tenant, problem_id) = ({deleted_tenant}, {problem_id}))
    and not exists (select from problem_versions where (tenant, problem_id) = ({tenant}, {problem_id}))
    and not exists (
        select
        from submissions s
        cross join lateral (select problem_version from judge_requests where submission_id = s.id limit 1) r
        where (s.tenant, s.problem_id) = ({tenant}, {problem_id}) and r.problem_version is null
    )
