//! The `event_log` table: appending, reading by position, and retention.
//! The writer is the SQL function in `../functions/append_event_log.sql`.
//!
//! For its readers, the log begins after `event_log_start`. The table also keeps older events while they have a webhook
//! delivery.

pub mod feed;
pub mod reports;

use std::ops::RangeInclusive;

use chrono::{DateTime, Utc};
use diesel::deserialize::{FromSql, FromSqlRow};
use diesel::pg::{Pg, PgValue};
use diesel::sql_types::Jsonb;
use diesel::{OptionalExtension, QueryDsl};
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use judge_relay_protocol::cursor::Cursor;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use uuid::Uuid;

use crate::db::sql::{Sql, SqlTyped, row, sql, sql_file};
use crate::schema::event_log_start;
use crate::{Pool, StoreResult};

/// The type of the optional event that is written when a submission is sent to the controller.
pub const JUDGING: &str = "SubmissionJudging";

type CursorRow = (i64, Uuid, DateTime<Utc>);

/// A payload as JSON text. It is never parsed into numbers, which would round large integers and decimals.
#[derive(Clone, Debug, FromSqlRow, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Payload(pub Box<RawValue>);

impl SqlTyped for Payload {
    type SqlType = Jsonb;
}

impl FromSql<Jsonb, Pg> for Payload {
    fn from_sql(value: PgValue<'_>) -> diesel::deserialize::Result<Self> {
        let text = value.as_bytes().strip_prefix(&[1]).ok_or("unknown version of the jsonb format")?;
        Ok(serde_json::from_slice(text)?)
    }
}

row! {
    /// A row of the log.
    #[derive(Clone, Debug, Serialize, Deserialize)]
    pub struct LoggedEvent {
        pub position: i64,
        /// The event's id.
        pub id: Uuid,
        pub tenant: String,
        /// The kind of object that it concerns.
        pub aggregate_type: String,
        /// That object's id.
        pub aggregate_id: String,
        /// What happened.
        pub event_type: String,
        pub payload: Payload,
        /// Its place among the events of its aggregate.
        pub sequence: i64,
        /// The version of the payload's format.
        pub schema_version: i32,
        /// When it happened.
        pub occurred_at: DateTime<Utc>,
        /// When it entered the log.
        pub logged_at: DateTime<Utc>,
    }
}

impl LoggedEvent {
    /// Its select list from `event_log`.
    pub(crate) fn columns() -> Sql<'static> {
        sql!(
            "position, id, tenant, aggregatetype as aggregate_type, aggregateid as aggregate_id, type as event_type,
             payload, sequence, schema_version, occurred_at, logged_at"
        )
    }

    /// The cursor that continues after this event.
    pub fn cursor(&self) -> Cursor {
        Cursor { position: self.position, id: self.id, logged_at: self.logged_at }
    }
}

/// Moves about `limit` queued events to the log and returns how many it took; none if another writer is active.
///
/// `release_held` also checks every event that waits for a repair.
pub async fn append(pool: &Pool, limit: i32, release_held: bool) -> StoreResult<Option<i64>> {
    let statement = sql!("select append_event_log({limit}, {release_held})", limit, release_held);
    Ok(statement.get_result(&mut pool.get().await?).await?)
}

/// The cursor after the newest event.
pub async fn head(pool: &Pool) -> StoreResult<Cursor> {
    let head = sql!("select position, id, logged_at from event_log_head");
    Ok(head.get_result::<CursorRow>(&mut pool.get().await?).await?.into())
}

/// The oldest valid cursor.
pub async fn start(pool: &Pool) -> StoreResult<Cursor> {
    let mut connection = pool.get().await?;
    start_on(&mut connection).await
}

async fn start_on(connection: &mut AsyncPgConnection) -> StoreResult<Cursor> {
    let columns = (event_log_start::position, event_log_start::id, event_log_start::logged_at);
    Ok(event_log_start::table.select(columns).get_result::<CursorRow>(connection).await?.into())
}

/// A tenant's next events after a position.
pub async fn read(pool: &Pool, tenant: &str, after: i64, limit: i64) -> StoreResult<Vec<LoggedEvent>> {
    let mut connection = pool.get().await?;
    read_on(&mut connection, tenant, after, limit).await
}

async fn read_on(
    connection: &mut AsyncPgConnection,
    tenant: &str,
    after: i64,
    limit: i64,
) -> StoreResult<Vec<LoggedEvent>> {
    Ok(sql_file!("read.sql", columns = LoggedEvent::columns(), tenant, after, limit).load(connection).await?)
}

/// The events at these positions that are still stored, in the order of the log.
pub async fn at(pool: &Pool, positions: &[i64]) -> StoreResult<Vec<LoggedEvent>> {
    let events = sql!(
        "select {columns} from event_log where position = any({positions}) order by position",
        columns = LoggedEvent::columns(),
        positions
    );
    Ok(events.load(&mut pool.get().await?).await?)
}

/// The positions of the first `limit` events that were logged more than `days` ago; 0 days keeps everything.
pub async fn expired(pool: &Pool, days: i32, limit: i64) -> StoreResult<Option<RangeInclusive<i64>>> {
    if days == 0 {
        return Ok(None);
    }
    let statement = sql!(
        "select position, event_log_position_before(clock_timestamp() - {days} * interval '1 day')
         from event_log_start",
        days
    );
    let (start, last): (i64, i64) = statement.get_result(&mut pool.get().await?).await?;
    Ok((last > start).then(|| start + 1..=last.min(start + limit)))
}

/// Lets the log expire up to and including this position, and returns how many events expired.
pub async fn expire_through(pool: &Pool, position: i64) -> StoreResult<usize> {
    let mut connection = pool.get().await?;
    let expire = connection.transaction(async |connection| {
        // The lock admits one replica at a time, and keeps deliveries from being deleted in the meantime.
        let lock = event_log_start::table.select(event_log_start::position).for_update().skip_locked();
        let Some(start) = lock.get_result::<i64>(connection).await.optional()? else { return Ok(0) };
        let count: i64 = sql_file!("expire_through.sql", start, position).get_result(connection).await?;
        Ok(count as usize)
    });
    expire.await
}

/// The types among a tenant's last 10,000 events.
pub async fn recent_types(pool: &Pool, tenant: &str) -> StoreResult<Vec<String>> {
    // read.sql explains the form of the range.
    let statement = sql!(
        "select distinct type from (
             select type from event_log where tenant >= {tenant} and tenant <= {tenant}
             order by tenant desc, position desc limit 10000
         ) recent",
        tenant
    );
    Ok(statement.load(&mut pool.get().await?).await?)
}
