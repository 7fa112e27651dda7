-- Returns the matching submissions that a batch hasn't selected, although their version was replaced before it was
-- created. The newest come first.
--
-- `created_at`: when the batch was created

select s.id
from (
    {matching}
) s
where s.state <> 'cancelled'
    -- These two save the lookups for almost every row. A submission that the batch couldn't see had no verdict then.
    and s.generation = 1
    and coalesce(s.judged_at > {created_at}, true)
    and not exists (select from rejudge_items i where i.batch_id = {batch} and i.submission_id = s.id offset 0)
    and (
        select first.fingerprint <> (
            select fingerprint
            from problem_versions
            where (tenant, problem_id) = (s.tenant, s.problem_id) and created_at < {created_at} and number > first.number
            order by number desc
            limit 1
        )
        from problem_versions first
        where id = (select problem_version from judge_requests where submission_id = s.id and generation = 1)
    )
order by s.id desc
limit {limit}
