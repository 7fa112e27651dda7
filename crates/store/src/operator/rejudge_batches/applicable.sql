-- Subquery: the generation that the verdict of item `i`'s shadow may follow. It has no row if the item is overtaken.

select s.generation
from submissions s
join rejudge_batches b on b.id = i.batch_id
where s.id = i.submission_id
    -- One that was already cancelled has been selected on purpose.
    and (s.state <> 'cancelled' or s.updated_at <= b.created_at or not exists (
        -- An exclusion changes `updated_at` too, and its event has the same type.
        select from outbox_events o
        where o.aggregate_id = s.id and o.event_type = 'SubmissionCancelled' and not o.payload ? 'change'
            and o.occurred_at > b.created_at
    ))
    -- No verdict or score changes unless it is among the differences.
    and (
        (i.verdict_before, i.score_before) is distinct from (i.verdict_after, i.score_after)
        or (s.verdict, s.score) is not distinct from (i.verdict_after, i.score_after)
    )
    and (
        s.generation = i.generation
        -- Only older batches have rejudged it since the shadow began, and this batch replaces all that they have patched.
        or s.generation > i.generation and exists (
            select
            from judge_requests latest
            left join judge_requests compared on compared.submission_id = s.id and compared.generation = i.generation
            where latest.submission_id = s.id
                and latest.generation = s.generation
                and (latest.decided_at ->> 'rejudge')::timestamptz < b.created_at
                -- An older batch takes the current version of an uploaded problem, which may be newer than the shadow's.
                and (select fingerprint from problem_versions where id = latest.problem_version) is not distinct from (
                    select fingerprint
                    from problem_versions
                    where id = (select problem_version from judge_requests where submission_id = i.shadow_id limit 1)
                )
                and not exists (
                    select from jsonb_each(latest.decided_at)
                    where key <> all(b.patch_parts || 'rejudge'::text) and value is distinct from compared.decided_at -> key
                )
        )
    )
