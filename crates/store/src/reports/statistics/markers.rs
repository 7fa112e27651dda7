//! The events that charts mark, because they explain a change in the statistics.

use std::ops::Range;

use chrono::{DateTime, Utc};
use diesel_async::RunQueryDsl;

use crate::db::sql::sql_file;
use crate::reports::selection::batch_name;
use crate::{Pool, StoreResult};

/// Only the newest markers of a range are read.
pub const MARKERS_MAX: i64 = 100;

/// What a marker stands for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum MarkerKind {
    /// A replica started with another version than the one before it.
    Version,
    /// A lane was paused.
    Pause,
    /// A lane was resumed.
    Resume,
    /// A rejudge batch was created.
    Rejudge,
}

/// One event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Marker {
    /// When it happened.
    pub at: DateTime<Utc>,
    /// What happened.
    pub kind: MarkerKind,
    /// The version, the lane, or the id of the batch.
    pub subject: String,
    /// Who did it.
    pub actor: Option<String>,
    /// What people call the subject.
    pub name: String,
}

/// The markers of a time range, newest first. Rejudges are those of one tenant.
pub async fn list(
    pool: &Pool,
    range: Range<DateTime<Utc>>,
    tenant: &str,
    lane: Option<&str>,
) -> StoreResult<Vec<Marker>> {
    type Row = (DateTime<Utc>, String, String, Option<String>, String);
    let name = batch_name("details ->> 'reason'", "details -> 'selection'", "target");
    let statement =
        sql_file!("markers.sql", name, start = range.start, end = range.end, tenant, lane, markers_max = MARKERS_MAX);
    let rows: Vec<Row> = statement.load(&mut pool.get().await?).await?;
    let marker = |(at, action, subject, actor, name): Row| {
        let kind = match &*action {
            "version" => MarkerKind::Version,
            "lane.pause" => MarkerKind::Pause,
            "lane.resume" => MarkerKind::Resume,
            _ => MarkerKind::Rejudge,
        };
        Marker { at, kind, subject, actor, name }
    };
    Ok(rows.into_iter().map(marker).collect())
}
