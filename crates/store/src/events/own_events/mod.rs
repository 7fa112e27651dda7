//! Own events (`own_events`): written by `publish()`, forwarded to the event log, and read from there for their stream.
//! Their SQL functions are in `../functions`, beginning with `publish.sql`.

pub(crate) mod quarantine;
pub mod replay;

use std::collections::BTreeMap;
use std::time::Duration;

use diesel_async::RunQueryDsl;
use judge_relay_protocol::cursor::{Cursor, OVERLAP};
use serde::Deserialize;
use uuid::Uuid;

use crate::db::sql::{decoded, sql, sql_file};
use crate::events::event_log::LoggedEvent;
use crate::{Pool, StoreResult};

/// The aggregate type of all other events.
pub const SUBMISSION: &str = "submission";

/// The arguments of `publish()`.
#[derive(Clone, Debug)]
pub struct NewEvent<'a> {
    /// The kind of object that changed.
    pub aggregate_type: String,
    /// That object's id.
    pub aggregate_id: String,
    /// What happened.
    pub event_type: String,
    /// JSON text.
    pub payload: &'a str,
    /// The version of the payload's format.
    pub schema_version: i64,
    /// The caller's key.
    pub idempotency_key: String,
}

/// A committed event.
#[derive(Clone, Copy, Debug, Deserialize)]
pub struct Committed {
    pub event_id: Uuid,
    /// Its number within its aggregate.
    pub sequence: i64,
}

/// The outcome of [`write`].
#[derive(Clone, Debug, Deserialize)]
#[serde(tag = "outcome", rename_all = "snake_case")]
pub enum Written {
    /// It is new.
    New(Committed),
    /// The key belongs to this event, which has the same content.
    Repeated(Committed),
    /// The key belongs to this event, which has other content.
    KeyTaken(Committed),
    /// Nothing was written.
    Invalid {
        /// The broken rule of each argument.
        problems: BTreeMap<String, String>,
    },
}

/// Commits one event. It waits only briefly for an aggregate that a transaction of the judge has locked.
pub async fn write(pool: &Pool, tenant: &str, event: &NewEvent<'_>) -> StoreResult<Written> {
    let statement = sql!(
        "select row_to_json(write_own_event(
             aggregate_type => {aggregate_type}, aggregate_id => {aggregate_id}, event_type => {event_type},
             payload => {payload}, tenant => {tenant}, schema_version => {schema_version},
             idempotency_key => {idempotency_key}))::text
         from set_config('lock_timeout', '250ms', true)",
        aggregate_type = &event.aggregate_type,
        aggregate_id = &event.aggregate_id,
        event_type = &event.event_type,
        payload = event.payload,
        tenant,
        schema_version = event.schema_version,
        idempotency_key = &event.idempotency_key
    );
    let row: String = statement.get_result(&mut pool.get().await?).await?;
    decoded(&row)
}

/// Queues up to `limit` pending events for the event log, or quarantines or blocks them. Returns how many.
pub async fn forward(pool: &Pool, limit: i32) -> StoreResult<i64> {
    let forward = sql!("select forward_own_events({limit})", limit);
    Ok(forward.get_result(&mut pool.get().await?).await?)
}

/// The next own events in the log, of all tenants. Without a cursor they begin `age` ago.
pub async fn logged(pool: &Pool, after: Option<Cursor>, age: Duration, limit: u16) -> StoreResult<Vec<LoggedEvent>> {
    let statement = sql_file!(
        "logged.sql",
        columns = LoggedEvent::columns(),
        position = after.map(|cursor| cursor.position),
        event_id = after.map(|cursor| cursor.id),
        logged_at = after.map(|cursor| cursor.logged_at),
        back_seconds = if after.is_some() { OVERLAP.as_seconds_f64() } else { age.as_secs_f64() },
        limit = i64::from(limit)
    );
    Ok(statement.load(&mut pool.get().await?).await?)
}

/// Notes that the own events after this position are waiting for their stream, so that retention counts any that it
/// deletes. Without a position, none are.
pub async fn note_copied(pool: &Pool, through: Option<i64>) -> StoreResult<()> {
    let statement = sql!(
        "insert into stream_marks as m (destination, settled_until, copied_through)
         select 'own-events', clock_timestamp(), {through} from set_config('synchronous_commit', 'off', true)
         on conflict (destination) do update set copied_through = excluded.copied_through
         where m.copied_through is distinct from excluded.copied_through",
        through
    );
    statement.execute(&mut pool.get().await?).await?;
    Ok(())
}
