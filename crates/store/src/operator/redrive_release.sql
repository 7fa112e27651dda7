-- Ends the quarantine of these submissions' outbox rows, and returns the submission of each. The rows keep their
-- position, because events must stay in sequence.

update outbox_events o
set
    quarantined_at = null,
    claim_fence = claim_fence + 1,
    claimed_by = null,
    claim_until = null,
    -- An earlier time stays due if the clock is set back.
    available_at = least(available_at, clock_timestamp()),
    -- An unknown destination is replaced by the one that fits the row's type.
    destination = case
        when event_type <> 'JudgeRequested' then 'events'
        when destination in (select 'judge:' || name from lanes) then destination
        else (select 'judge:' || lane from submissions where id = o.aggregate_id)
    end
where aggregate_id = any({ids})
    and quarantined_at is not null
    and published_at is null
    and superseded_at is null
returning aggregate_id
