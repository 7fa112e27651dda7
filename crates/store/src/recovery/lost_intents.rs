//! Intents that were published but have not started an attempt. Reconciler looks them up in their stream, and requeues
//! the submissions of those that Redis has lost.

use std::time::Duration;

use chrono::{DateTime, Utc};
use diesel::sql_types::{Array, BigInt, Bool, Integer, Nullable, Text, Timestamptz, Uuid as SqlUuid};
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use judge_relay_protocol::OutboxCause;
use uuid::Uuid;

use crate::outbox::milliseconds;
use crate::statement::{command, statement};
use crate::transitions::{self, BudgetChange, Requeue};
use crate::{Pool, StoreResult};

/// A published intent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PublishedIntent {
    /// Its outbox row.
    pub event_id: Uuid,
    /// Its stream entry.
    pub stream_id: String,
    /// When it was marked as published.
    pub published_at: DateTime<Utc>,
    /// Whether its submission depends on it: there is no later intent, live attempt or dead letter.
    pub is_waiting: bool,
    /// The submission's last sequence number when this was read. A higher one means that the submission has changed
    /// since.
    pub last_sequence: i64,
}

/// The next intents of a destination to check: at least `age` old, and published from `from` or else from the mark on.
pub async fn unsettled(
    pool: &Pool,
    destination: &str,
    age: Duration,
    from: Option<DateTime<Utc>>,
    limit: i32,
) -> StoreResult<Vec<PublishedIntent>> {
    type Types = (SqlUuid, Text, Timestamptz, Bool, BigInt);
    let rows: Vec<(Uuid, String, DateTime<Utc>, bool, i64)> =
        statement::<Types>(include_str!("lost_intents_unsettled.sql"))
            .bind::<Text, _>(destination)
            .bind::<Integer, _>(limit)
            .bind::<Integer, _>(milliseconds(age))
            .bind::<Nullable<Timestamptz>, _>(from)
            .load(&mut pool.get().await?)
            .await?;
    let intent = |(event_id, stream_id, published_at, is_waiting, last_sequence)| PublishedIntent {
        event_id,
        stream_id,
        published_at,
        is_waiting,
        last_sequence,
    };
    Ok(rows.into_iter().map(intent).collect())
}

/// Advances the destination's mark: intents published before `until` need no further check. The mark moves back only if
/// a clock jump has left it in the future.
pub async fn settle_until(pool: &Pool, destination: &str, until: DateTime<Utc>) -> StoreResult<()> {
    let sql = "insert into stream_marks (destination, settled_until) values ($1, least($2, clock_timestamp()))
               on conflict (destination) do update set settled_until = excluded.settled_until
               where stream_marks.settled_until < excluded.settled_until
                  or stream_marks.settled_until > clock_timestamp() + interval '1 minute'";
    command(sql).bind::<Text, _>(destination).bind::<Timestamptz, _>(until).execute(&mut pool.get().await?).await?;
    Ok(())
}

/// Requeues the submissions of lost intents, and returns their number.
pub async fn requeue(pool: &Pool, lost: &[&PublishedIntent]) -> StoreResult<usize> {
    let locked = statement::<SqlUuid>(include_str!("lost_intents_lock.sql"))
        .bind::<Array<SqlUuid>, _>(lost.iter().map(|intent| intent.event_id).collect::<Vec<_>>())
        .bind::<Array<BigInt>, _>(lost.iter().map(|intent| intent.last_sequence).collect::<Vec<_>>());
    pool.get()
        .await?
        .transaction(async |connection| requeue_locked(&locked.load(connection).await?, connection).await)
        .await
}

pub(super) async fn requeue_locked(ids: &[Uuid], connection: &mut AsyncPgConnection) -> StoreResult<usize> {
    transitions::requeue(connection, &Requeue::at_once(ids, OutboxCause::Loss, BudgetChange::Keep)).await
}
