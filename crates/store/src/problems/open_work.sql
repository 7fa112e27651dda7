-- Returns an unfinished batch that has or may yet select a submission of the problem, and the number of open or parked
-- submissions, of any kind, whose request names one of its versions. A candidate's jobs don't count, because a deletion
-- withdraws them.

select
    (
        select b.id
        from rejudge_batches b
        where b.tenant = {tenant}
            and b.state not in ('done', 'cancelled')
            and (
                b.selected_at is null and coalesce(b.selection ->> 'problem_id', {problem_id}) = {problem_id}
                or exists (
                    select
                    from rejudge_items i
                    where i.batch_id = b.id and (
                        select problem_id from submissions where id = i.submission_id
                    ) = {problem_id}
                    offset 0
                )
            )
        limit 1
    ),
    (
        select count(*)
        from problem_versions v
        cross join lateral (select * from judge_requests where problem_version = v.id offset 0) r
        cross join lateral (select * from submissions where id = r.submission_id offset 0) s
        where v.tenant in ({tenant}, {variants_tenant})
            and v.problem_id = {problem_id}
            and s.generation = r.generation
            and s.state in ('pending', 'judging', 'parked')
            and not exists (
                select
                from problem_versions candidate
                join verifications trial on trial.version_id = candidate.id
                where (candidate.tenant, candidate.problem_id) = ({variants_tenant}, {problem_id})
                    and trial.plan -> 'entries' @> jsonb_build_array(jsonb_build_object('submission', s.id))
            )
    )
