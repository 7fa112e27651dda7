//! Finds the job that ends the judger's process, or that ends or hangs the sandbox of each judger in turn.
//!
//! A crash makes suspects of all jobs that may have been running. After their second crash, suspects are judged one at
//! a time, beside ordinary work. The innocent ones then get their verdicts, and only the cause collects more crashes.
//!
//! A failover counts only while the replaced judger stays silent. If it responds again, its process has not ended.
//!
//! A takeover because the sandboxes failed counts too. Most takeovers have other causes, so they don't count the first
//! time that a job is lost.

use std::collections::HashMap;
use std::time::Duration;

use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use uuid::Uuid;

use crate::db::sql::sql_file;
use crate::delivery::controller;
use crate::{Pool, StoreResult};

/// From this many crashes on, a submission waits for its turn.
pub(super) const ISOLATED_FROM: i32 = 2;
/// This many park it. A second harmful job can add two to an innocent suspect before it is isolated itself.
pub(super) const PARKED_FROM: i32 = 5;
/// A suspect becomes due after this even without its turn.
pub(super) const HOLD: Duration = Duration::from_secs(3600);

/// Attempts, by the kind of change in which they were lost.
pub(super) struct LostAttempts {
    pub restart: Vec<Uuid>,
    pub failover: Vec<Uuid>,
    pub sandbox_failure: Vec<Uuid>,
}

/// Counts a crash against the submissions of these attempts, and returns their totals. Jobs that were known to wait
/// for a slot are left out. So are those that are lost for the first time, except in a restart.
pub(super) async fn count(connection: &mut AsyncPgConnection, lost: &LostAttempts) -> StoreResult<HashMap<Uuid, i32>> {
    let LostAttempts { restart, failover, sandbox_failure } = lost;
    if restart.is_empty() && failover.is_empty() && sandbox_failure.is_empty() {
        return Ok(HashMap::new());
    }
    let report = controller::report_in(connection).await?.unwrap_or_default();
    let silent_judger = report.starts.former().unwrap_or_default();
    let count = sql_file!("crash_suspects_count.sql", restart, failover, sandbox_failure, silent_judger);
    let totals: Vec<(Uuid, i32)> = count.load(connection).await?;
    Ok(totals.into_iter().collect())
}

/// Takes back the failovers from these judgers, which have just responded.
pub async fn reinstate(pool: &Pool, start_ids: &[String]) -> StoreResult<()> {
    let reinstate = sql_file!("crash_suspects_reinstate.sql", start_ids, isolated_from = ISOLATED_FROM);
    reinstate.execute(&mut pool.get().await?).await?;
    Ok(())
}

/// Forgets the suspects that are no longer open, and makes the next one due if none has its turn. Returns 1 if it did.
pub async fn release_next(pool: &Pool) -> StoreResult<usize> {
    let mut connection = pool.get().await?;
    let forget = sql_file!("crash_suspects_forget.sql");
    let most_crashes: i32 = forget.get_result(&mut connection).await?;
    if most_crashes < ISOLATED_FROM {
        return Ok(0);
    }
    connection
        .transaction(async |connection| {
            // Without the lock, two replicas could each release one.
            controller::lock(connection).await?;
            let release = sql_file!("crash_suspects_release.sql", isolated_from = ISOLATED_FROM);
            Ok(release.execute(connection).await?)
        })
        .await
}
