-- Counts the submissions in each stage from one snapshot, in the field order of `ReconciliationCounts`.

with lane as (
    select 'judge:' || name as destination, coalesce(m.settled_until, '-infinity') as settled_until
    from lanes
    left join stream_marks m on m.destination = 'judge:' || name
),

-- A submission waits if its intent is unpublished, quarantined or in its lane's stream.
intent as (
    select destination, aggregate_id, generation, false as is_new, available_at as due_at
    from outbox_events
    where quarantined_at is not null
        and superseded_at is null
        and destination <> 'events'
    union all
    select open.*
    from lane
    cross join lateral ({open_intents}) open
    limit 100000
),

-- The deltas that fold.sql has not yet added to the totals.
moves as (
    select
        coalesce(sum(committed), 0)::bigint as committed,
        coalesce(sum(judged), 0)::bigint as judged,
        coalesce(sum(parked), 0)::bigint as parked,
        coalesce(sum(cancelled), 0)::bigint as cancelled
    from ledger_moves
)

select
    (select count(*) from ({waiting}) waiting) as waiting,
    (
        select count(*)
        from judge_attempts a
        cross join lateral (select state from submissions where id = a.submission_id offset 0) s
        where a.finished_at is null
            and s.state = 'judging'
    ) as at_controller,
    (select count(*) from intent) >= 100000 as is_cut_short,
    l.committed + m.committed as committed,
    l.judged + m.judged as judged,
    l.parked + m.parked as parked,
    l.cancelled + m.cancelled as cancelled,
    (select removed from sweeps where kind = 'submissions') as removed
from ledger l
cross join moves m
