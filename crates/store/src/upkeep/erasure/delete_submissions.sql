-- Deletes locked submissions that count nowhere, as if they had never been made. Attempts and requests follow by
-- cascade, and the search index by a trigger. erase_events.sql takes care of the outbox.

with deleted as (
    delete from submissions where id = any({ids}) returning tenant, idempotency_key
),

results as (
    delete from results where submission_id = any({ids}) returning disposition
),

failures as (
    delete from dead_letters where submission_id = any({ids})
),

suspects as (
    delete from crash_suspects where submission_id = any({ids})
),

imported as (
    delete from imported_submissions where submission_id = any({ids})
),

-- Applying a comparison would wait for these for ever.
comparisons as (
    update rejudge_items
    set state = 'cancelled', verdict_after = null, score_after = null, updated_at = clock_timestamp()
    where state = 'judged' and shadow_id is not null and (submission_id = any({ids}) or shadow_id = any({ids}))
    returning batch_id
),

outdated_counts as (
    update rejudge_batches
    set item_counts = null, updated_at = clock_timestamp()
    where id = any(array(select batch_id from comparisons)) and finished_at is not null
),

keys_of_rejudges as (
    delete from rejudge_keys where submission_id = any({ids})
),

-- A key that was a shadow's and then became live stays as long as its live submission.
keys as (
    delete from submission_keys k
    using deleted d
    where k.tenant = {owner} and k.idempotency_key = d.idempotency_key and (k.mode = 'shadow') = {is_hidden}
),

-- The inbox keeps a row for each effect.
effects as (
    update sweeps
    set removed = removed + (select count(*) from results where disposition in ('applied', 'system_error'))
    where kind = 'effects'
)

-- The trigger submissions_gone takes them out of the other reconciliation counts.
insert into ledger_moves (committed, judged, parked, cancelled)
select -count(*), 0, 0, 0 from deleted
