-- Subquery: the ledger, with the deltas that fold.sql has not yet added to it.

select
    l.committed + m.committed as committed,
    l.judged + m.judged as judged,
    l.parked + m.parked as parked,
    l.cancelled + m.cancelled as cancelled,
    (select removed from sweeps where kind = 'submissions') as removed
from ledger l
cross join (
    select
        coalesce(sum(committed), 0)::bigint as committed,
        coalesce(sum(judged), 0)::bigint as judged,
        coalesce(sum(parked), 0)::bigint as parked,
        coalesce(sum(cancelled), 0)::bigint as cancelled
    from ledger_moves
) m
