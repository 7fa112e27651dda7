//! StatisticsKeeper: computes throughput, latency and failures per stage, and updates the search index. No other work
//! waits for it.
//!
//! Boundary: history → statistics.
//! Takes: the rows that attempts, results and dead letters have left since the last time; `submission_changes`.
//! Leaves: counts and histograms by the minute, and their watermark, in one transaction. On a new installation also
//! PostgreSQL's own statistics of the tables, as soon as there are rows. In further transactions, the search index.
//! If it dies here: the next pass of any process continues where the last one that committed ended.
//! Poison: none; what cannot be counted for a day is left out.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use judge_relay_store::new_tables::{self, TableState};
use judge_relay_store::search::index;
use judge_relay_store::{StoreResult, statistics};
use judge_relay_supervision::Progress;
use tokio::time::Instant;

use crate::actors::Engine;
use crate::actors::periodic::{Periodic, Schedule};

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
    /// The next step of the search index follows at once.
    is_indexing: bool,
}

impl StatisticsKeeper {
    /// An actor that has not counted yet.
    pub fn new(engine: Arc<Engine>) -> StatisticsKeeper {
        StatisticsKeeper { engine, is_analysed: false, counted_at: None, is_indexing: false }
    }

    /// Takes one step of the search index, and returns whether the next is to follow at once. While submissions queue up, judging
    /// needs the database more, so the index gets only one step with each count.
    async fn index(&self) -> StoreResult<bool> {
        Ok(index::step(&self.engine.pool).await? && !self.engine.signals.has_backlog.load(Ordering::Relaxed))
    }
}

impl Periodic for StatisticsKeeper {
    const SCHEDULE: Schedule = Schedule::new(NAME, EVERY).idle_up_to(Duration::from_secs(15)).rest_up_to(REST_MAX);

    async fn pass(&mut self) -> anyhow::Result<Progress> {
        let pool = &self.engine.pool;
        let has_just_counted = self.counted_at.is_some_and(|at| at.elapsed() < EVERY);
        if self.is_indexing && has_just_counted {
            self.is_indexing = self.index().await?;
            return Ok(if self.is_indexing { Progress::More } else { Progress::Done });
        }
        let tables = if self.is_analysed { TableState::Analysed } else { new_tables::analyse(pool).await? };
        self.is_analysed = tables == TableState::Analysed;
        // Counting as often as new tables are checked would delay the first submissions.
        if tables == TableState::Filling && has_just_counted {
            return Ok(Progress::Little(FILLING));
        }
        let remaining = statistics::count(pool).await?;
        self.counted_at = Some(Instant::now());
        self.is_indexing = remaining.has_search_work && self.index().await?;
        Ok(match tables {
            _ if self.is_indexing => Progress::More,
            TableState::Filling => Progress::Little(FILLING),
            _ if remaining.has_range => Progress::More,
            _ if self.engine.signals.lock().has_jobs => Progress::Done,
            _ => Progress::Idle,
        })
    }
}
