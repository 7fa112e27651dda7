//! The table counts behind the gauges. They are bounded, because a gauge must not scan millions of rows.

use diesel_async::RunQueryDsl;
use judge_relay_protocol::fair_order::FairTag;

use crate::db::sql::sql_file;
use crate::{Pool, StoreResult};

/// The upper limit of a count.
pub const COUNT_MAX: i64 = 100_000;

/// Unpublished rows of one destination.
#[derive(Clone, Debug, PartialEq)]
pub struct Backlog {
    /// `judge:<lane>` or `events`.
    pub destination: String,
    /// How many, at most `COUNT_MAX`.
    pub rows: i64,
    /// Age of the oldest that is not deferred, seconds.
    pub oldest_seconds: f64,
}

/// The backlog of each destination.
pub async fn backlog(pool: &Pool) -> StoreResult<Vec<Backlog>> {
    let statement = sql_file!("backlog.sql", first_deferred_tag = FairTag::DEFERRED);
    let rows: Vec<(String, i64, f64)> = statement.load(&mut pool.get().await?).await?;
    Ok(rows
        .into_iter()
        .map(|(destination, rows, oldest_seconds)| Backlog { destination, rows, oldest_seconds })
        .collect())
}

/// Live attempts by state, open dead letters by cause, quarantined rows, open data losses: kind, label, value.
pub async fn counts(pool: &Pool) -> StoreResult<Vec<(String, String, i64)>> {
    Ok(sql_file!("counts.sql").load(&mut pool.get().await?).await?)
}
