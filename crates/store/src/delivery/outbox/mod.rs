//! The outbox (`outbox_events`): intents and events that must reach Redis, and their leases.
//!
//! A row is inserted in the transaction of the change that it reports. It is then leased, and finally published,
//! released, superseded or quarantined.

mod claim;
pub mod deferred;
mod lines;
mod scan;
mod user_jobs;

use std::time::Duration;

use diesel_async::RunQueryDsl;
use judge_relay_protocol::fair_order::FairTag;
use judge_relay_protocol::flow::Admission;
use judge_relay_protocol::{Destination, Fence, Generation};
use uuid::Uuid;

pub use self::claim::Claim;
pub use self::lines::{DestinationLine, Lines, REFRESH_ROWS};
pub use self::scan::{FoundRow, Scan};
pub use self::user_jobs::jobs_by_user;
use crate::db::sql::{column, row, sql, sql_file};
use crate::{Pool, StoreResult};

/// A row that this process may publish until its lease ends.
#[derive(Clone, Debug, PartialEq)]
pub struct Leased {
    /// The row.
    pub event_id: Uuid,
    /// Names the lease in every write-back.
    pub fence: Fence,
    /// The aggregate that it belongs to.
    pub aggregate_id: Uuid,
    /// Its sequence number within the aggregate.
    pub aggregate_sequence: i64,
    /// The aggregate's generation.
    pub generation: Generation,
    /// `judge:<lane>` or `events`.
    pub destination: Destination,
    /// Its queue in that destination.
    pub fair_tag: FairTag,
    /// The type of the event or intent.
    pub event_type: String,
    /// Version of the payload's form.
    pub schema_version: i16,
    /// Why it was written.
    pub cause: String,
    /// Ids and verdicts.
    pub payload: serde_json::Value,
    /// When it happened, milliseconds since 1970.
    pub occurred_ms: i64,
    /// How often it was replayed; 0 for the first publication.
    pub replay: i32,
}

row! {
    pub struct LeasedRow {
        event_id: Uuid,
        fence: i64,
        aggregate_id: Uuid,
        aggregate_sequence: i64,
        generation: i32,
        destination: String,
        event_type: String,
        schema_version: i16,
        cause: String,
        payload: serde_json::Value,
        occurred_ms: i64,
        replay: i32,
        fair_tag: i64,
        /// An earlier lease of the row had expired.
        had_expired: bool,
    }
}

impl From<LeasedRow> for Leased {
    fn from(row: LeasedRow) -> Leased {
        Leased {
            event_id: row.event_id,
            fence: Fence(row.fence),
            aggregate_id: row.aggregate_id,
            aggregate_sequence: row.aggregate_sequence,
            generation: Generation(row.generation),
            destination: Destination::named(&row.destination),
            fair_tag: FairTag(row.fair_tag),
            event_type: row.event_type,
            schema_version: row.schema_version,
            cause: row.cause,
            payload: row.payload,
            occurred_ms: row.occurred_ms,
            replay: row.replay,
        }
    }
}

/// Leases up to `room` due rows of each destination, after a whole scan. Repeated claims must keep their [`Lines`],
/// which remember whose turn it is.
pub async fn claim_lanes(
    pool: &Pool,
    owner: Uuid,
    lease: Duration,
    rooms: &[(Destination, i32)],
) -> StoreResult<Vec<Leased>> {
    let mut lines = Lines::scanned(pool).await?;
    let admissions: Vec<_> =
        rooms.iter().map(|(name, room)| (name.clone(), Admission::of_any(room.unsigned_abs() as usize))).collect();
    let mut claim = Claim::new(owner, lease);
    claim.take(pool, &mut lines, &admissions).await?;
    Ok(claim.rows)
}

/// The same for the events.
pub async fn claim_events(pool: &Pool, owner: Uuid, lease: Duration, limit: i32) -> StoreResult<Vec<Leased>> {
    claim_lanes(pool, owner, lease, &[(Destination::EVENTS, limit)]).await
}

/// A row that entered its stream.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Published {
    /// The row.
    pub event_id: Uuid,
    /// The lease under which it was published.
    pub fence: Fence,
    /// The id of its stream entry.
    pub stream_id: String,
}

/// Marks rows as published and returns their number. A row whose fence has changed has another owner and is skipped.
pub async fn mark_published(pool: &Pool, published: &[Published]) -> StoreResult<usize> {
    let statement = sql_file!(
        "mark_published.sql",
        event_ids = column(published, |row| row.event_id),
        fences = column(published, |row| row.fence.0),
        stream_ids = column(published, |row| &*row.stream_id)
    );
    let marked = statement.execute(&mut pool.get().await?).await?;
    Ok(marked)
}

/// A row that did not enter its stream.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unpublished {
    /// The row.
    pub event_id: Uuid,
    /// The lease under which it was tried.
    pub fence: Fence,
    /// What went wrong.
    pub error: String,
    /// It can never be published as it is.
    pub is_poison: bool,
}

/// Gives leases up: rows are due again after `delay`, or quarantined when they are poison.
pub async fn release(pool: &Pool, rows: &[Unpublished], delay: Duration) -> StoreResult<usize> {
    let statement = sql_file!(
        "release.sql",
        event_ids = column(rows, |row| row.event_id),
        fences = column(rows, |row| row.fence.0),
        errors = column(rows, |row| &*row.error),
        are_poison = column(rows, |row| row.is_poison),
        delay_ms = milliseconds(delay)
    );
    let released = statement.execute(&mut pool.get().await?).await?;
    Ok(released)
}

/// Gives up every lease of one process: its rows are due at once.
pub async fn release_all(pool: &Pool, owner: Uuid) -> StoreResult<usize> {
    let statement = sql!(
        "update outbox_events set claimed_by = null, claim_until = null
         where claimed_by = {owner} and published_at is null and superseded_at is null and quarantined_at is null",
        owner
    );
    Ok(statement.execute(&mut pool.get().await?).await?)
}

/// Milliseconds as SQL's integer; longer than 24 days saturates.
pub fn milliseconds(duration: Duration) -> i32 {
    i32::try_from(duration.as_millis()).unwrap_or(i32::MAX)
}

fn bigint(count: usize) -> i64 {
    i64::try_from(count).unwrap_or(i64::MAX)
}
