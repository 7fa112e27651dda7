-- Takes back the failovers from these judgers. A suspect that waits for its turn becomes due if it is no longer
-- isolated.
--
-- `isolated_from`: crashes from which a suspect is isolated

with suspect as materialized (
    select submission_id, generation, crashes + cardinality(silent_judgers) as crashes_before
    from crash_suspects
    where silent_judgers && {start_ids}::text[]
    for update skip locked
),

reinstated as (
    update crash_suspects c
    set silent_judgers = array(select id from unnest(c.silent_judgers) id where id <> all({start_ids}::text[]))
    from suspect
    where (c.submission_id, c.generation) = (suspect.submission_id, suspect.generation)
    returning c.submission_id, crashes_before, c.crashes + cardinality(c.silent_judgers) as crashes_after
)

update outbox_events
set available_at = clock_timestamp()
where aggregate_id = any(array(
    select submission_id from reinstated where crashes_before >= {isolated_from} and crashes_after < {isolated_from}
))
    and destination <> 'events'
    and coalesce(published_at, superseded_at) is null
