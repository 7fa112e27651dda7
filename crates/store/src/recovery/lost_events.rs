//! Published events that Redis has lost. They become due again with the same ids and a higher replay number.
//!
//! The mark of the destination `events` records how far the outbox has been compared with the stream. A loss moves it
//! back, and an interrupted comparison continues from it.

use std::time::Duration;

use chrono::{DateTime, Utc};
use diesel::sql_types::{Array, BigInt, Integer, Nullable, Text, Timestamptz, Uuid as SqlUuid};
use diesel_async::RunQueryDsl;
use uuid::Uuid;

use crate::outbox::milliseconds;
use crate::statement::{command, statement};
use crate::{Pool, StoreResult};

/// A published event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PublishedEvent {
    /// Its row.
    pub event_id: Uuid,
    /// Its stream entry.
    pub stream_id: String,
    /// When it was marked as published.
    pub published_at: DateTime<Utc>,
}

/// Ends the leases on events after their stream was lost. Returns the number of leases that were locked; repeat until
/// it is zero.
///
/// A lease holder may have appended to the lost stream and would mark the event as published. Or it may append to the
/// new stream ahead of the submission's earlier events. So the event is sent again after those, with a new replay
/// number that no deduplication key suppresses.
pub async fn end_leases(pool: &Pool) -> StoreResult<i64> {
    Ok(statement::<BigInt>(include_str!("lost_events_end_leases.sql")).get_result(&mut pool.get().await?).await?)
}

/// Requeues up to `limit` events that were published within `window`, after their stream was lost. Returns their
/// number. No event can overtake them while the stream is missing.
///
/// The stream was still missing at `missing_at`. Later events are in a new stream that another replica has created.
pub async fn requeue_all(pool: &Pool, window: Duration, missing_at: DateTime<Utc>, limit: i32) -> StoreResult<usize> {
    let due = command(include_str!("lost_events_requeue_all.sql"))
        .bind::<Integer, _>(milliseconds(window))
        .bind::<Integer, _>(limit)
        .bind::<Timestamptz, _>(missing_at)
        .execute(&mut pool.get().await?)
        .await?;
    Ok(due)
}

/// The oldest event that was published within `window`.
pub async fn oldest(pool: &Pool, window: Duration) -> StoreResult<Option<PublishedEvent>> {
    let sql = "select event_id, stream_id, published_at from outbox_events
               where destination = 'events' and published_at >= (select clock_timestamp() - $1 * interval '1 ms')
               order by published_at limit 1";
    let mut rows: Vec<(Uuid, String, DateTime<Utc>)> = statement::<(SqlUuid, Text, Timestamptz)>(sql)
        .bind::<Integer, _>(milliseconds(window))
        .load(&mut pool.get().await?)
        .await?;
    Ok(rows.pop().map(|(event_id, stream_id, published_at)| PublishedEvent { event_id, stream_id, published_at }))
}

/// The next `limit` events from the mark on, or from `from` on, that were published before `until`, oldest first.
pub async fn published(
    pool: &Pool,
    from: Option<DateTime<Utc>>,
    until: DateTime<Utc>,
    limit: i32,
) -> StoreResult<Vec<PublishedEvent>> {
    let sql = "select event_id, stream_id, published_at from outbox_events
               where destination = 'events' and published_at is not null and published_at < $2
                 and published_at >= coalesce(
                     $1, (select settled_until from stream_marks where destination = 'events'), '-infinity')
               order by published_at limit $3";
    let rows: Vec<(Uuid, String, DateTime<Utc>)> = statement::<(SqlUuid, Text, Timestamptz)>(sql)
        .bind::<Nullable<Timestamptz>, _>(from)
        .bind::<Timestamptz, _>(until)
        .bind::<Integer, _>(limit)
        .load(&mut pool.get().await?)
        .await?;
    let sent = |(event_id, stream_id, published_at)| PublishedEvent { event_id, stream_id, published_at };
    Ok(rows.into_iter().map(sent).collect())
}

/// Requeues events whose entries are missing, behind those that were never published. Returns the number of events. An
/// event that was sent again meanwhile has a new entry and is skipped.
pub async fn requeue(pool: &Pool, lost: &[&PublishedEvent]) -> StoreResult<usize> {
    let due = command(include_str!("lost_events_requeue.sql"))
        .bind::<Array<SqlUuid>, _>(lost.iter().map(|sent| sent.event_id).collect::<Vec<_>>())
        .bind::<Array<Text>, _>(lost.iter().map(|sent| &*sent.stream_id).collect::<Vec<_>>())
        .execute(&mut pool.get().await?)
        .await?;
    Ok(due)
}

/// Records that all events before `until` were compared. Those younger than `age` will be compared again, because
/// publications can commit out of order.
pub async fn advance_mark(pool: &Pool, until: DateTime<Utc>, age: Duration) -> StoreResult<()> {
    let sql = "update stream_marks
               set settled_until = greatest(settled_until, least($1, clock_timestamp() - $2 * interval '1 ms'))
               where destination = 'events'";
    command(sql)
        .bind::<Timestamptz, _>(until)
        .bind::<Integer, _>(milliseconds(age))
        .execute(&mut pool.get().await?)
        .await?;
    Ok(())
}

/// Moves the mark back, so that all events of the last `window` are compared again.
pub async fn rewind_mark(pool: &Pool, window: Duration) -> StoreResult<()> {
    let sql = "insert into stream_marks (destination, settled_until)
               values ('events', clock_timestamp() - $1 * interval '1 ms')
               on conflict (destination) do update set settled_until = excluded.settled_until";
    command(sql).bind::<Integer, _>(milliseconds(window)).execute(&mut pool.get().await?).await?;
    Ok(())
}
