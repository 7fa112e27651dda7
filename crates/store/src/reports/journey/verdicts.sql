-- Returns a `VerdictRow` for each of the first `ids`, in their order. That of a deleted submission has only nulls.
--
-- `tenant`: tenant; its shadows are found too
-- `bytes_max`: size of the results after which no further row is returned

with sized as (
    select
        place, s.id as submission_id, s.problem_id, s.created_at, s.verdict, s.verdict_generation,
        s.generation as current_generation, applied.generation, applied.report,
        sum(applied.bytes) over (order by place rows between unbounded preceding and 1 preceding) as bytes_before
    from unnest({ids}::uuid[]) with ordinality as given (id, place)
    left join lateral (select * from submissions where id = given.id offset 0) s
        on s.tenant in ({tenant}, {shadows_tenant})
    left join lateral (
        select generation, report, octet_length(body) as bytes
        from results
        where judge_id = s.verdict_judge_id and submission_id = s.id and disposition = 'applied'
        order by applied_at desc
        limit 1
    ) applied on true
)

select
    submission_id as id, problem_id, created_at, verdict,
    (
        select problem_version
        from judge_requests
        where submission_id = r.submission_id and generation = coalesce(r.verdict_generation, r.current_generation)
    ) as problem_version,
    ({with_secrets})::text as report
from sized r
where coalesce(bytes_before, 0) < {bytes_max}
order by place
