-- Returns for each submission its id, whether it has a request, and the result of each case. The cases of a very large
-- report are left out.

select s.id, q.body is not null as has_request, array(
    select coalesce(left(one ->> 'kind', 64), '')
    from (
        select report
        from results
        where judge_id = s.verdict_judge_id and submission_id = s.id and disposition = 'applied'
            and octet_length(body) <= 1048576
        order by applied_at desc
        limit 1
    ) r, jsonb_path_query(r.report, '$.result.cases[*]') one
) as cases
from submissions s
left join lateral (
    select body from judge_requests where submission_id = s.id and generation = s.generation offset 0
) q on true
where s.id = any({ids})
