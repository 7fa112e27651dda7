-- Gives the next isolated suspect its turn, unless another has it. Lanes of more weight go first.
--
-- `isolated_from`: crashes from which a suspect is isolated

with suspect as materialized (
    select c.*, l.weight
    from crash_suspects c
    cross join lateral (select lane from submissions where id = c.submission_id offset 0) s
    join lanes l on l.name = s.lane
    where c.crashes + cardinality(c.silent_judgers) >= {isolated_from} and not l.paused
),

released as (
    update crash_suspects
    set released_at = clock_timestamp()
    where (submission_id, generation) = (
        select submission_id, generation
        from suspect
        where released_at is null
            -- A turn has a limit, because its job may wait for a language.
            and not exists (select from suspect where released_at > clock_timestamp() - interval '10 minutes')
        order by weight desc, crashes + cardinality(silent_judgers), submission_id
        limit 1
    )
    returning submission_id
)

update outbox_events
set available_at = clock_timestamp()
where aggregate_id = (select submission_id from released)
    and destination <> 'events'
    and coalesce(published_at, superseded_at) is null
