//! The table counts behind the gauges. They are bounded, because a gauge must not scan millions of rows.

use diesel::sql_types::{BigInt, Double, Text};
use diesel_async::RunQueryDsl;

use super::statement::statement;
use super::{Pool, StoreResult};

/// The upper limit of a count.
pub const COUNT_MAX: i64 = 100_000;

/// Unpublished rows of one destination.
#[derive(Clone, Debug, PartialEq)]
pub struct Backlog {
    /// `judge:<lane>` or `events`.
    pub destination: String,
    /// How many, at most `COUNT_MAX`.
    pub rows: i64,
    /// Age of the oldest, seconds.
    pub oldest_seconds: f64,
}

/// The backlog of each destination.
pub async fn backlog(pool: &Pool) -> StoreResult<Vec<Backlog>> {
    let sql = include_str!("backlog.sql");
    let rows: Vec<(String, i64, f64)> = statement::<(Text, BigInt, Double)>(sql).load(&mut pool.get().await?).await?;
    Ok(rows
        .into_iter()
        .map(|(destination, rows, oldest_seconds)| Backlog { destination, rows, oldest_seconds })
        .collect())
}

/// Live attempts by state, open dead letters by cause, quarantined rows, open data losses: kind, label, value.
pub async fn counts(pool: &Pool) -> StoreResult<Vec<(String, String, i64)>> {
    let sql = include_str!("counts.sql");
    Ok(statement::<(Text, Text, BigInt)>(sql).load(&mut pool.get().await?).await?)
}
