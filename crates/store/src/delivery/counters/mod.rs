//! The counters of problems and users. Verdicts append deltas to `counter_moves`, and this module sums them.
//!
//! "Solved" is not derived from other submissions, because their snapshot may be stale. Instead
//! `first_accepts.accepted_count` changes under its row lock, and the user's counters change when it crosses zero.
//!
//! If a verdict updated the totals directly, all the verdicts for a popular problem would have to wait for each other.

use diesel_async::RunQueryDsl;

use crate::db::sql::sql_file;
use crate::{Pool, StoreResult};

/// Sums the oldest deltas, of about `limit` verdicts, and returns the number of verdicts.
pub async fn sum(pool: &Pool, limit: i64) -> StoreResult<i64> {
    Ok(sql_file!("sum.sql", limit).get_result(&mut pool.get().await?).await?)
}

/// The interval between two sums.
pub const SUM_EVERY: std::time::Duration = std::time::Duration::from_millis(500);
/// The number of verdicts whose deltas are summed at once.
pub const SUM_VERDICTS_MAX: i64 = 30_000;
