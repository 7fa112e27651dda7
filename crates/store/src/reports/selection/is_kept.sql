-- Condition: an operator has kept the verdict of submission `s`, by leaving it out when applying a comparison with the
-- current version of its problem.

(s.state = 'judged' and exists (
    select
    from rejudge_items i
    where i.submission_id = s.id
        and i.state = 'excluded'
        and i.generation = s.verdict_generation
        -- The operator has seen both verdicts. An unfinished item is left out without that.
        and i.verdict_before is not null
        and i.verdict_after is not null
        and is_outdated(
            coalesce(
                (select problem_version from judge_requests where submission_id = i.shadow_id limit 1),
                -- Retention has deleted the shadow.
                (
                    select id
                    from problem_versions v
                    where v.tenant = s.tenant and v.problem_id = s.problem_id
                        and v.created_at < (select created_at from rejudge_batches where id = i.batch_id)
                    order by v.number desc
                    limit 1
                )
            ),
            s.tenant, s.problem_id
        ) is false
    offset 0
))
