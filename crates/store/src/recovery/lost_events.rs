//! Published events that Redis has lost. They become due again with the same ids and a higher replay number.
//!
//! The mark of the destination `events` records how far the outbox has been compared with the stream. A loss moves it
//! back, and an interrupted comparison continues from it.

use std::time::Duration;

use chrono::{DateTime, Utc};
use diesel_async::RunQueryDsl;
use uuid::Uuid;

use crate::db::sql::{column, sql, sql_file};
use crate::delivery::outbox::milliseconds;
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
    Ok(sql_file!("lost_events_end_leases.sql").get_result(&mut pool.get().await?).await?)
}

/// Requeues up to `limit` events that were published within `window`, after their stream was lost. Returns their
/// number. No event can overtake them while the stream is missing.
///
/// The stream was still missing at `missing_at`. Later events are in a new stream that another replica has created.
pub async fn requeue_all(pool: &Pool, window: Duration, missing_at: DateTime<Utc>, limit: i32) -> StoreResult<usize> {
    let statement = sql_file!("lost_events_requeue_all.sql", window_ms = milliseconds(window), limit, missing_at);
    let due = statement.execute(&mut pool.get().await?).await?;
    Ok(due)
}

/// The oldest event that was published within `window`.
pub async fn oldest(pool: &Pool, window: Duration) -> StoreResult<Option<PublishedEvent>> {
    let statement = sql!(
        "select event_id, stream_id, published_at from outbox_events
         where destination = 'events' and published_at >= (select clock_timestamp() - {window_ms} * interval '1 ms')
         order by published_at limit 1",
        window_ms = milliseconds(window)
    );
    let mut rows: Vec<(Uuid, String, DateTime<Utc>)> = statement.load(&mut pool.get().await?).await?;
    Ok(rows.pop().map(|(event_id, stream_id, published_at)| PublishedEvent { event_id, stream_id, published_at }))
}

/// The next `limit` events from the mark on, or from `from` on, that were published before `until`, oldest first.
pub async fn published(
    pool: &Pool,
    from: Option<DateTime<Utc>>,
    until: DateTime<Utc>,
    limit: i32,
) -> StoreResult<Vec<PublishedEvent>> {
    let statement = sql!(
        "select event_id, stream_id, published_at from outbox_events
         where destination = 'events' and published_at is not null and published_at < {until}
           and published_at >= coalesce(
               {from}, (select settled_until from stream_marks where destination = 'events'), '-infinity')
         order by published_at limit {limit}",
        from,
        until,
        limit
    );
    let rows: Vec<(Uuid, String, DateTime<Utc>)> = statement.load(&mut pool.get().await?).await?;
    let sent = |(event_id, stream_id, published_at)| PublishedEvent { event_id, stream_id, published_at };
    Ok(rows.into_iter().map(sent).collect())
}

/// Requeues events whose entries are missing, behind those that were never published. Returns the number of events. An
/// event that was sent again meanwhile has a new entry and is skipped.
pub async fn requeue(pool: &Pool, lost: &[&PublishedEvent]) -> StoreResult<usize> {
    let statement = sql_file!(
        "lost_events_requeue.sql",
        event_ids = column(lost, |sent| sent.event_id),
        stream_ids = column(lost, |sent| &*sent.stream_id)
    );
    let due = statement.execute(&mut pool.get().await?).await?;
    Ok(due)
}

/// How many resent events are waiting in the outbox, up to `limit`. Those behind a quarantined event don't count.
pub async fn waiting(pool: &Pool, limit: i32) -> StoreResult<usize> {
    let statement = sql!(
        "select count(*) from (
             select from outbox_events o
             where destination = 'events' and fair_tag > 0
                 and published_at is null and superseded_at is null and quarantined_at is null
                 and not exists (
                     select from outbox_events q
                     where q.aggregate_id = o.aggregate_id and q.quarantined_at is not null and q.superseded_at is null
                 )
             limit {limit}
         ) resent",
        limit
    );
    Ok(statement.get_result::<i64>(&mut pool.get().await?).await? as usize)
}

/// Records that all events before `until` were compared. Those younger than `age` will be compared again, because
/// publications can commit out of order.
pub async fn advance_mark(pool: &Pool, until: DateTime<Utc>, age: Duration) -> StoreResult<()> {
    let statement = sql!(
        "update stream_marks
         set settled_until = greatest(settled_until, least({until}, clock_timestamp() - {age_ms} * interval '1 ms'))
         where destination = 'events'",
        until,
        age_ms = milliseconds(age)
    );
    statement.execute(&mut pool.get().await?).await?;
    Ok(())
}

/// Moves the mark back, so that all events of the last `window` are compared again.
pub async fn rewind_mark(pool: &Pool, window: Duration) -> StoreResult<()> {
    let statement = sql!(
        "insert into stream_marks (destination, settled_until)
         values ('events', clock_timestamp() - {window_ms} * interval '1 ms')
         on conflict (destination) do update set settled_until = excluded.settled_until",
        window_ms = milliseconds(window)
    );
    statement.execute(&mut pool.get().await?).await?;
    Ok(())
}
