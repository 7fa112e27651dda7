//! Reconciliation counts: every submission that was ever committed is either finished or in progress.
//!
//! Triggers count the committed and the finished submissions (tables `ledger` and `ledger_moves`). Those in progress
//! are counted independently, from the outbox and the attempts. An orphaned submission therefore shows as a difference.

use diesel::sql_types::{BigInt, Bool, Integer};
use diesel_async::RunQueryDsl;
use serde::Serialize;

use super::statement::{command, statement};
use super::{Pool, StoreResult};

/// The number of submissions in each stage, from one snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct ReconciliationCounts {
    /// Waiting for a judging: in the outbox, in quarantine, or in their lane's stream.
    pub waiting: i64,
    /// At the controller, or on their way there.
    pub at_controller: i64,
    /// Whether `waiting` reached its limit, so that the counts do not add up.
    pub is_cut_short: bool,
    /// Ever committed.
    pub committed: i64,
    /// With a verdict.
    pub judged: i64,
    /// Parked until an operator acts.
    pub parked: i64,
    /// Cancelled.
    pub cancelled: i64,
    /// Deleted by retention.
    pub removed: i64,
}

/// Reads the counts.
pub async fn read(pool: &Pool) -> StoreResult<ReconciliationCounts> {
    type Types = (BigInt, BigInt, Bool, BigInt, BigInt, BigInt, BigInt, BigInt);
    let (waiting, at_controller, is_cut_short, committed, judged, parked, cancelled, removed) =
        statement::<Types>(include_str!("read.sql")).get_result(&mut pool.get().await?).await?;
    Ok(ReconciliationCounts { waiting, at_controller, is_cut_short, committed, judged, parked, cancelled, removed })
}

/// Adds up to `limit` deltas to the totals, which keeps [`read`] cheap.
pub async fn fold(pool: &Pool, limit: i32) -> StoreResult<()> {
    command(include_str!("fold.sql")).bind::<Integer, _>(limit).execute(&mut pool.get().await?).await?;
    Ok(())
}
