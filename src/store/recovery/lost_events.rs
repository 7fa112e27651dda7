//! Events for the judge's own consumers that were published and are not in their stream any more: they are due again, as the same
//! events under a higher replay number. Nothing here asks Redis.
//!
//! How far a look has come is the mark of the destination `events`; it moves back when Redis lost something, so a look that was
//! interrupted goes on where it stopped.

use chrono::{DateTime, Utc};
use diesel::sql_types::{Array, Integer, Text, Timestamptz, Uuid as SqlUuid};
use diesel_async::RunQueryDsl;
use std::time::Duration;
use uuid::Uuid;

use crate::store::outbox::milliseconds;
use crate::store::statement::{command, statement};
use crate::store::{Pool, StoreResult};

/// A published event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sent {
    /// Its row.
    pub event_id: Uuid,
    /// Its stream entry.
    pub stream_id: String,
    /// When it was marked as published.
    pub published_at: DateTime<Utc>,
}

/// What is being marked just now is passed over and counted.
const END_LEASES: &str = "
    with leased as (
        select event_id from outbox_events
        where destination = 'events' and published_at is null and superseded_at is null and quarantined_at is null
          and claim_until is not null
    ), free as materialized (
        select o.event_id from outbox_events o join leased using (event_id)
        where o.published_at is null and o.claim_until is not null
        for update of o skip locked
    ), ended as (
        update outbox_events o set claim_fence = claim_fence + 1, replay = replay + 1, claimed_by = null, claim_until = null
        from free where o.event_id = free.event_id
        returning o.event_id
    )
    select (select count(*) from leased) - (select count(*) from ended)";

/// The stream is gone: leases on events end. Whoever holds one may have appended to what is gone, and would mark the event as published;
/// or appends to the new stream before earlier events of the submission have come there again. It goes out once more behind them, under
/// another replay number, so that no deduplication key swallows it. Returns how many leases somebody is just writing to: ask again.
pub async fn end_leases(pool: &Pool) -> StoreResult<i64> {
    Ok(statement::<diesel::sql_types::BigInt>(END_LEASES).get_result(&mut pool.get().await?).await?)
}

const SEND_ALL_AGAIN: &str = "
    update outbox_events o
    set published_at = null, stream_id = null, claim_fence = claim_fence + 1, replay = replay + 1,
        fair_tag = greatest(fair_tag, 1), last_error = 'Redis lost its stream'
    where o.event_id = any(array(
        select sent.event_id from outbox_events sent
        where sent.destination = 'events' and sent.published_at is not null
          and sent.published_at >= clock_timestamp() - $1 * interval '1 ms'
          and sent.published_at not between $3 and clock_timestamp()
        order by sent.published_at limit $2
        for update skip locked
    )) and o.published_at is not null";

/// The stream is gone, and everything that was in it: up to `limit` events that were published within `window` are due again, behind
/// those that were never sent. Returns how many. No event can overtake them as long as the stream is not there.
///
/// The stream was still missing at `missing_at`. What was published since then is in a new one, which another replica has created.
pub async fn requeue_all(pool: &Pool, window: Duration, missing_at: DateTime<Utc>, limit: i32) -> StoreResult<usize> {
    let due = command(SEND_ALL_AGAIN)
        .bind::<Integer, _>(milliseconds(window))
        .bind::<Integer, _>(limit)
        .bind::<Timestamptz, _>(missing_at)
        .execute(&mut pool.get().await?)
        .await?;
    Ok(due)
}

/// The oldest event that was published within `window`.
pub async fn oldest(pool: &Pool, window: Duration) -> StoreResult<Option<Sent>> {
    let sql = "select event_id, stream_id, published_at from outbox_events
               where destination = 'events' and published_at >= (select clock_timestamp() - $1 * interval '1 ms')
               order by published_at limit 1";
    let mut rows: Vec<(Uuid, String, DateTime<Utc>)> = statement::<(SqlUuid, Text, Timestamptz)>(sql)
        .bind::<Integer, _>(milliseconds(window))
        .load(&mut pool.get().await?)
        .await?;
    Ok(rows.pop().map(|(event_id, stream_id, published_at)| Sent { event_id, stream_id, published_at }))
}

/// The next `limit` events from the mark on, or from `from` on, that were published before `until`, oldest first.
pub async fn published(
    pool: &Pool,
    from: Option<DateTime<Utc>>,
    until: DateTime<Utc>,
    limit: i32,
) -> StoreResult<Vec<Sent>> {
    let sql = "select event_id, stream_id, published_at from outbox_events
               where destination = 'events' and published_at is not null and published_at < $2
                 and published_at >= coalesce(
                     $1, (select settled_until from stream_marks where destination = 'events'), '-infinity')
               order by published_at limit $3";
    let rows: Vec<(Uuid, String, DateTime<Utc>)> = statement::<(SqlUuid, Text, Timestamptz)>(sql)
        .bind::<diesel::sql_types::Nullable<Timestamptz>, _>(from)
        .bind::<Timestamptz, _>(until)
        .bind::<Integer, _>(limit)
        .load(&mut pool.get().await?)
        .await?;
    let sent = |(event_id, stream_id, published_at)| Sent { event_id, stream_id, published_at };
    Ok(rows.into_iter().map(sent).collect())
}

/// The lost events and every later one of their submissions: a consumer that meets the later ones again knows them, and the order
/// holds.
const DUE_AGAIN: &str = "
    with lost as (
        select o.aggregate_id, min(o.aggregate_sequence) as sequence
        from unnest($1::uuid[], $2::text[]) as seen (event_id, stream_id)
        join outbox_events o on o.event_id = seen.event_id and o.stream_id = seen.stream_id
        where o.published_at is not null and o.destination = 'events'
        group by o.aggregate_id
    ), locked as (
        select o.event_id from outbox_events o join lost using (aggregate_id)
        where o.destination = 'events' and o.aggregate_sequence >= lost.sequence and o.published_at is not null
        order by o.event_id
        for update of o
    )
    update outbox_events o
    set published_at = null, stream_id = null, claim_fence = claim_fence + 1, replay = replay + 1,
        fair_tag = greatest(fair_tag, 1), last_error = 'Redis lost its entry'
    from locked where o.event_id = locked.event_id and o.published_at is not null";

/// These entries are not in the stream: their events are due again, behind those that were never sent. Returns how many events. One
/// that was sent again meanwhile has another entry by now and is left alone.
pub async fn requeue(pool: &Pool, lost: &[&Sent]) -> StoreResult<usize> {
    let due = command(DUE_AGAIN)
        .bind::<Array<SqlUuid>, _>(lost.iter().map(|sent| sent.event_id).collect::<Vec<_>>())
        .bind::<Array<Text>, _>(lost.iter().map(|sent| &*sent.stream_id).collect::<Vec<_>>())
        .execute(&mut pool.get().await?)
        .await?;
    Ok(due)
}

/// Everything published before this was looked at. What is younger than `age` stays to be looked at again: a mark that was on its way
/// then may have come later than a younger one.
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

/// Everything that was published within `window` is to be looked at again.
pub async fn rewind_mark(pool: &Pool, window: Duration) -> StoreResult<()> {
    let sql = "insert into stream_marks (destination, settled_until)
               values ('events', clock_timestamp() - $1 * interval '1 ms')
               on conflict (destination) do update set settled_until = excluded.settled_until";
    command(sql).bind::<Integer, _>(milliseconds(window)).execute(&mut pool.get().await?).await?;
    Ok(())
}
