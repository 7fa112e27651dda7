//! Reconciliation counts: every submission that was ever committed is either finished or in progress.
//!
//! Triggers count the committed and the finished submissions (tables `ledger` and `ledger_moves`). Those in progress
//! are counted independently, from the outbox and the attempts. An orphaned submission therefore shows as a difference.

use diesel_async::{AsyncConnection, RunQueryDsl, SimpleAsyncConnection};
use serde::Serialize;

use crate::db::hidden_tenant::HiddenTenant;
use crate::db::sql::{Sql, row, sql, sql_file};
use crate::delivery::lanes::{self, LaneReport};
use crate::{Pool, StoreResult};

/// The statements that count waiting submissions stop here.
const WAITING_COUNTED: i64 = 100_000;

row! {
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
}

impl ReconciliationCounts {
    /// By how many submissions the counts fail to add up; 0 if they were cut short.
    pub fn missing(&self) -> i64 {
        let found = self.waiting + self.at_controller + self.judged + self.parked + self.cancelled + self.removed;
        if self.is_cut_short { 0 } else { self.committed - found }
    }
}

fn read_sql() -> Sql<'static> {
    sql_file!(
        "read.sql",
        open_intents = lanes::open_intents(),
        waiting = lanes::waiting(),
        totals = sql_file!("totals.sql")
    )
}

/// Reads the counts. They include runs.
pub async fn read(pool: &Pool) -> StoreResult<ReconciliationCounts> {
    Ok(read_sql().get_result(&mut pool.get().await?).await?)
}

/// The lanes' report, and whether it rules out [missing](ReconciliationCounts::missing) submissions. It usually does,
/// which saves a second scan of the backlog. It doesn't while jobs are overdue or in quarantine.
pub async fn check_lanes(pool: &Pool) -> StoreResult<(Vec<LaneReport>, bool)> {
    let statement = sql!(
        "select report.*, (select committed - judged - parked - cancelled - removed from ({totals}) totals)
         from ({report}) report",
        totals = sql_file!("totals.sql"),
        report = lanes::report_sql()
    );
    let rows: Vec<(LaneReport, Option<i64>)> = statement.load(&mut pool.get().await?).await?;
    let unfinished = rows.first().and_then(|(_, unfinished)| *unfinished);
    let lanes: Vec<LaneReport> = rows.into_iter().map(|(lane, _)| lane).collect();
    let waiting: i64 = lanes.iter().map(|lane| lane.waiting).sum();
    let in_flight: i64 = lanes.iter().map(|lane| lane.in_flight).sum();
    Ok((lanes, waiting >= WAITING_COUNTED || unfinished == Some(waiting + in_flight)))
}

/// The counts, and the part of them that is runs.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct CountsByKind {
    /// In `status --json` this agrees with the metric `ledger`, so it includes the runs.
    #[serde(rename = "submissions")]
    pub all: ReconciliationCounts,
    pub runs: ReconciliationCounts,
}

impl CountsByKind {
    /// Every run is deleted soon, which would look like lost submissions.
    pub fn without_runs(self) -> ReconciliationCounts {
        let CountsByKind { all, runs } = self;
        ReconciliationCounts {
            // An orphaned run is missing from the first two of all counts.
            waiting: (all.waiting - runs.waiting).max(0),
            at_controller: (all.at_controller - runs.at_controller).max(0),
            is_cut_short: all.is_cut_short,
            committed: all.committed - runs.committed,
            judged: all.judged - runs.judged,
            parked: all.parked - runs.parked,
            cancelled: all.cancelled - runs.cancelled,
            removed: all.removed - runs.removed,
        }
    }
}

pub async fn read_by_kind(pool: &Pool) -> StoreResult<CountsByKind> {
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            connection.batch_execute("set transaction isolation level repeatable read").await?;
            let all = read_sql().get_result(connection).await?;
            let statement = sql_file!("runs.sql", is_run = HiddenTenant::Runs.matches_column("tenant"));
            let runs = statement.get_result(connection).await?;
            Ok(CountsByKind { all, runs })
        })
        .await
}

/// Adds up to `limit` deltas to the totals, which keeps [`read`] cheap.
pub async fn fold(pool: &Pool, limit: i32) -> StoreResult<()> {
    sql_file!("fold.sql", limit).execute(&mut pool.get().await?).await?;
    Ok(())
}
