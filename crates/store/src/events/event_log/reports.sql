-- One row for each given verdict: its applied report, or null if that is gone or exceeds `bytes_max` bytes.
-- The report gains `case_names` from the uploaded problem, because not every judge reports names.
select (
    select ({with_secrets}) || jsonb_build_object('case_names', (
        select definition -> 'cases' from problem_versions
        where id = (
            select problem_version from judge_requests where (submission_id, generation) = (wanted.id, wanted.generation)
        )
    ))
    from results r
    where r.submission_id = wanted.id and r.generation = wanted.generation and r.disposition = 'applied'
      and octet_length(r.body) <= {bytes_max}
      and (select s.tenant from submissions s where s.id = wanted.id) = wanted.tenant
    limit 1)
from unnest({tenants}::text[], {submissions}::uuid[], {generations}::int[])
    with ordinality as wanted (tenant, id, generation, number)
order by wanted.number
