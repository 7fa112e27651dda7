//! The books: every submission that was ever committed is at its end, or somebody holds it.
//!
//! What was committed and what is at its end is kept by triggers; who holds the others is found from the outbox and the attempts. So one
//! that nobody holds is missing from the sum, and none is counted by the same hand twice.

use diesel::sql_types::{BigInt, Bool, Integer};
use diesel_async::RunQueryDsl;
use serde::Serialize;

use super::statement::{command, statement};
use super::{Pool, StoreResult};

/// Where all submissions are, at one moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct ReconciliationCounts {
    /// Waiting for a judging: in the outbox, in quarantine, or in their lane's stream.
    pub waiting: i64,
    /// At the controller, or on their way there.
    pub at_controller: i64,
    /// So many wait that not all were counted: the sum says nothing.
    pub is_cut_short: bool,
    /// Ever committed.
    pub committed: i64,
    /// With a verdict.
    pub judged: i64,
    /// Waiting for a person.
    pub parked: i64,
    /// Withdrawn.
    pub cancelled: i64,
    /// Removed after their keeping time.
    pub removed: i64,
}

/// A submission waits if its intent waits to leave, in quarantine too, or lies in its lane's stream. What was published before the
/// lane's mark has begun its attempt. Each is counted once. One statement, so that everything is of one moment.
const BOOKS: &str = "
    with lane as (
        select 'judge:' || name as destination, coalesce(m.settled_until, '-infinity') as settled_until
        from lanes left join stream_marks m on m.destination = 'judge:' || name
    ), intent as (
        select o.aggregate_id, o.generation from lane join outbox_events o using (destination)
        where o.published_at is null and o.superseded_at is null and o.quarantined_at is null
        union
        select aggregate_id, generation from outbox_events
        where quarantined_at is not null and superseded_at is null and destination <> 'events'
        union
        select o.aggregate_id, o.generation from lane join outbox_events o using (destination)
        where o.published_at is not null and o.published_at >= lane.settled_until
        limit 100000
    ), moves as (
        select coalesce(sum(committed), 0)::bigint as committed, coalesce(sum(judged), 0)::bigint as judged,
               coalesce(sum(parked), 0)::bigint as parked, coalesce(sum(cancelled), 0)::bigint as cancelled
        from ledger_moves
    )
    select (select count(*) from intent join submissions s on s.id = aggregate_id and s.generation = intent.generation
            where s.state = 'pending'),
           (select count(distinct s.id) from judge_attempts a join submissions s on s.id = a.submission_id
            where a.finished_at is null and a.purpose = 'live' and s.state = 'judging'),
           (select count(*) from intent) >= 100000,
           l.committed + m.committed, l.judged + m.judged, l.parked + m.parked, l.cancelled + m.cancelled,
           (select removed from sweeps where kind = 'submissions')
    from ledger l cross join moves m";

/// Reads the books.
pub async fn read(pool: &Pool) -> StoreResult<ReconciliationCounts> {
    type Types = (BigInt, BigInt, Bool, BigInt, BigInt, BigInt, BigInt, BigInt);
    let (waiting, at_controller, is_cut_short, committed, judged, parked, cancelled, removed) =
        statement::<Types>(BOOKS).get_result(&mut pool.get().await?).await?;
    Ok(ReconciliationCounts { waiting, at_controller, is_cut_short, committed, judged, parked, cancelled, removed })
}

const FOLD: &str = "
    with gone as (
        delete from ledger_moves where id = any(array(select id from ledger_moves order by id limit $1)) returning *
    )
    update ledger
    set committed = ledger.committed + m.committed, judged = ledger.judged + m.judged, parked = ledger.parked + m.parked,
        cancelled = ledger.cancelled + m.cancelled
    from (select sum(committed) as committed, sum(judged) as judged, sum(parked) as parked, sum(cancelled) as cancelled,
                 count(*) as moves
          from gone) m
    where m.moves > 0";

/// Adds up to `limit` moves to the one row, so that reading the books stays cheap. Who comes second finds them gone.
pub async fn fold(pool: &Pool, limit: i32) -> StoreResult<()> {
    command(FOLD).bind::<Integer, _>(limit).execute(&mut pool.get().await?).await?;
    Ok(())
}
