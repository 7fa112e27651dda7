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
    totals.*
from ({totals}) totals
