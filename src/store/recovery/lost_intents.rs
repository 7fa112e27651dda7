//! Judgings that were published and have begun no attempt: which of them to look up in their stream, and how one that is not there
//! becomes due again. Nothing here asks Redis.

use chrono::{DateTime, Utc};
use diesel::sql_types::{Array, BigInt, Bool, Integer, Nullable, Text, Timestamptz, Uuid as SqlUuid};
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use std::time::Duration;
use uuid::Uuid;

use crate::protocol::model::Cause;
use crate::store::outbox::milliseconds;
use crate::store::statement::{command, statement};
use crate::store::transitions::{self, BudgetChange, Requeue};
use crate::store::{Pool, StoreResult};

/// A published judging.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PublishedIntent {
    /// Its outbox row.
    pub event_id: Uuid,
    /// Its stream entry.
    pub stream_id: String,
    /// When it was marked as published.
    pub published_at: DateTime<Utc>,
    /// Its submission still waits for it: nothing else holds it.
    pub is_waiting: bool,
    /// The submission's newest event when this was read; whoever writes another one has moved it on.
    pub last_sequence: i64,
}

/// From the mark or the given time on, oldest first. What lies in the future was published before a failover's clock jumped back: a
/// mark there would hide what comes until the clock has caught up. An entry that is a dead letter was not lost.
const SUSPECTS: &str = "
    select o.event_id, o.stream_id, o.published_at,
           s.state = 'pending' and s.generation = o.generation
           and not exists (
               select 1 from outbox_events later
               where later.aggregate_id = o.aggregate_id and later.aggregate_sequence > o.aggregate_sequence
                 and later.destination <> 'events' and later.superseded_at is null)
           and not exists (
               select 1 from dead_letters d
               where substring(d.stream from 'judge:[a-z0-9_-]+$') = o.destination and d.stream_id = o.stream_id and d.resolved_at is null)
           and not exists (
               select 1 from judge_attempts a
               where a.submission_id = s.id and a.purpose = 'live' and a.finished_at is null),
           s.last_sequence
    from outbox_events o join submissions s on s.id = o.aggregate_id
    where o.destination = $1 and o.published_at is not null and o.destination <> 'events'
      and o.published_at >= coalesce(
          $4,
          (select case when settled_until > clock_timestamp() + interval '1 minute'
                       then clock_timestamp() - interval '1 hour' else settled_until end
           from stream_marks where destination = $1),
          '-infinity')
      and (o.published_at < clock_timestamp() - $3 * interval '1 ms'
           or o.published_at > clock_timestamp() + interval '1 minute')
    order by o.published_at limit $2";

/// The next judgings of a destination whose fate is not settled: published `age` ago or earlier, and at `from` or later if given.
pub async fn unsettled(
    pool: &Pool,
    destination: &str,
    age: Duration,
    from: Option<DateTime<Utc>>,
    limit: i32,
) -> StoreResult<Vec<PublishedIntent>> {
    type Types = (SqlUuid, Text, Timestamptz, Bool, BigInt);
    let rows: Vec<(Uuid, String, DateTime<Utc>, bool, i64)> = statement::<Types>(SUSPECTS)
        .bind::<Text, _>(destination)
        .bind::<Integer, _>(limit)
        .bind::<Integer, _>(milliseconds(age))
        .bind::<Nullable<Timestamptz>, _>(from)
        .load(&mut pool.get().await?)
        .await?;
    let suspect = |(event_id, stream_id, published_at, is_waiting, last_sequence)| PublishedIntent {
        event_id,
        stream_id,
        published_at,
        is_waiting,
        last_sequence,
    };
    Ok(rows.into_iter().map(suspect).collect())
}

/// Everything published to the destination before this needs no look any more. The mark only moves forward, unless a clock that
/// jumped left it in the future.
pub async fn settle_until(pool: &Pool, destination: &str, until: DateTime<Utc>) -> StoreResult<()> {
    let sql = "insert into stream_marks (destination, settled_until) values ($1, least($2, clock_timestamp()))
               on conflict (destination) do update set settled_until = excluded.settled_until
               where stream_marks.settled_until < excluded.settled_until
                  or stream_marks.settled_until > clock_timestamp() + interval '1 minute'";
    command(sql).bind::<Text, _>(destination).bind::<Timestamptz, _>(until).execute(&mut pool.get().await?).await?;
    Ok(())
}

/// Locks the submissions that still wait for these rows. One that began an attempt meanwhile has left `pending`.
const STILL_WAITING: &str = "
    select s.id
    from unnest($1::uuid[], $2::bigint[]) as suspect (event_id, last_sequence)
    join outbox_events o using (event_id)
    join submissions s on s.id = o.aggregate_id
    where s.generation = o.generation and s.state = 'pending' and s.last_sequence = suspect.last_sequence
      and not exists (
          select 1 from judge_attempts a where a.submission_id = s.id and a.purpose = 'live' and a.finished_at is null)
    order by s.id for update of s";

/// Makes the work of lost entries due again; returns how many submissions it was.
pub async fn requeue(pool: &Pool, lost: &[&PublishedIntent]) -> StoreResult<usize> {
    let locked = statement::<SqlUuid>(STILL_WAITING)
        .bind::<Array<SqlUuid>, _>(lost.iter().map(|suspect| suspect.event_id).collect::<Vec<_>>())
        .bind::<Array<BigInt>, _>(lost.iter().map(|suspect| suspect.last_sequence).collect::<Vec<_>>());
    pool.get()
        .await?
        .transaction(async |connection| requeue_locked(&locked.load(connection).await?, connection).await)
        .await
}

pub(super) async fn requeue_locked(ids: &[Uuid], connection: &mut AsyncPgConnection) -> StoreResult<usize> {
    transitions::requeue(connection, &Requeue::at_once(ids, Cause::Loss, BudgetChange::Keep)).await
}
