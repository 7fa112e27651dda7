-- Ends the unpublished intents, the live attempt and the open dead letters of the submissions `ids`. Rows are looked up
-- per submission. The planner would otherwise scan a partial index of everything that is open.
--
-- `reason`: close reason of the attempts
-- `by`: operator or actor that resolves the dead letters

with superseded as (
    -- The higher fence keeps a publisher that still holds an intent from marking it.
    update outbox_events
    set
        superseded_at = clock_timestamp(),
        quarantined_at = null,
        claimed_by = null,
        claim_until = null,
        claim_fence = claim_fence + 1
    where aggregate_id = any({ids})
        and destination <> 'events'
        and coalesce(published_at, superseded_at) is null
),

closed as (
    update judge_attempts
    set state = 'closed', close_reason = {reason}, finished_at = clock_timestamp()
    where state in ('sending', 'accepted', 'ambiguous')
        and judge_id = any(array(
            select live.judge_id
            from unnest({ids}::uuid[]) submission
            cross join lateral (
                select judge_id
                from judge_attempts
                where submission_id = submission
                    and finished_at is null
                offset 0
            ) live
        ))
    returning judge_id
),

withdrawn as (
    insert into withdrawn_jobs
    select judge_id
    from closed
)

update dead_letters
set resolved_at = clock_timestamp(), resolved_by = {by}, resolution = {resolution}
where resolved_by is null
    and id = any(array(
        select own.id
        from unnest({ids}::uuid[]) submission
        cross join lateral (select id from dead_letters where submission_id = submission offset 0) own
    ))
