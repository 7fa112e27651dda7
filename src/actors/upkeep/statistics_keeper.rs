//! StatisticsKeeper: computes throughput, latency and failures per stage. No other work waits for it.
//!
//! Boundary: none; repeating its work is harmless.
//! Takes: the rows that attempts, results and dead letters have left since the last time.
//! Leaves: counts and histograms by the minute, and their watermark, in one transaction. On a new installation also
//! PostgreSQL's own statistics of the tables, as soon as there are rows.
//! If it dies here: the next pass of any process continues where the last one that committed ended.
//! Poison: none; what cannot be counted for a day is left out.
//!
//! If a transaction stays open for more than 30 seconds, its submissions may be missing from the statistics.

use std::sync::Arc;
use std::time::Duration;

use judge_relay_store::db::new_tables::{self, TableState};
use judge_relay_store::reports::statistics;
use judge_relay_supervision::Progress;
use tokio::time::Instant;

use crate::actors::periodic::{Periodic, Schedule};
use crate::actors::{DispatcherStatus, Engine, Receives};

/// The actor's name.
pub const NAME: &str = "StatisticsKeeper";
/// The interval between passes in each process. The processes share the work.
const EVERY: Duration = Duration::from_secs(5);
/// The longest wait after a slow pass.
const REST_MAX: Duration = Duration::from_secs(60);
/// The interval while new tables are being filled.
const FILLING: Duration = Duration::from_millis(500);

/// The actor.
pub struct StatisticsKeeper {
    engine: Arc<Engine>,
    /// PostgreSQL has statistics of the tables.
    is_analysed: bool,
    counted_at: Option<Instant>,
    has_jobs: bool,
}

impl StatisticsKeeper {
    /// An actor that has not counted yet.
    pub fn new(engine: Arc<Engine>) -> StatisticsKeeper {
        StatisticsKeeper { engine, is_analysed: false, counted_at: None, has_jobs: false }
    }
}

impl Receives<DispatcherStatus> for StatisticsKeeper {
    fn receive(&mut self, status: DispatcherStatus) {
        self.has_jobs = status.has_jobs;
    }
}

impl Periodic for StatisticsKeeper {
    const SCHEDULE: Schedule = Schedule::new(NAME, EVERY).idle_up_to(Duration::from_secs(15)).rest_up_to(REST_MAX);

    async fn pass(&mut self) -> anyhow::Result<Progress> {
        let pool = &self.engine.pool;
        let has_just_counted = self.counted_at.is_some_and(|at| at.elapsed() < EVERY);
        let tables = if self.is_analysed { TableState::Analysed } else { new_tables::analyse(pool).await? };
        self.is_analysed = tables == TableState::Analysed;
        // Counting as often as new tables are checked would delay the first submissions.
        if tables == TableState::Filling && has_just_counted {
            return Ok(Progress::Little(FILLING));
        }
        let has_more = statistics::count(pool).await?;
        self.counted_at = Some(Instant::now());
        Ok(match tables {
            TableState::Filling => Progress::Little(FILLING),
            _ if has_more => Progress::More,
            _ if self.has_jobs => Progress::Done,
            _ => Progress::Idle,
        })
    }
}
