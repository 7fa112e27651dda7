//! SearchIndexer: keeps the search index up to date, and yields to judging. No other work waits for it.
//!
//! Boundary: none; repeating its work is harmless.
//! Takes: the rows of `submission_changes`, and names that are not indexed.
//! Leaves: up to 1,000 of them in the index and out of the queue, in one transaction.
//! If it dies here: the rows are still queued, and the next step of any process or search takes them.
//! Poison: none; a failing step is repeated, and searches say that matches may be missing.
//!
//! When many submissions are waiting, it slows down to leave room for judging.

use std::sync::Arc;
use std::time::Duration;

use judge_relay_store::reports::search::index;
use judge_relay_supervision::Progress;

use crate::actors::periodic::{Periodic, Schedule};
use crate::actors::{Backlog, DispatcherStatus, Engine, Receives};

pub const NAME: &str = "SearchIndexer";
/// The interval between passes in each process.
const EVERY: Duration = Duration::from_secs(5);
/// The same while no job is in flight.
const EVERY_IDLE: Duration = Duration::from_secs(15);
/// The longest wait after a slow pass.
const REST_MAX: Duration = Duration::from_secs(60);

pub struct SearchIndexer {
    engine: Arc<Engine>,
    /// Submissions queue up. Judging then needs the database more, so the index gets one step per interval.
    has_backlog: bool,
    has_jobs: bool,
}

impl SearchIndexer {
    pub fn new(engine: Arc<Engine>) -> SearchIndexer {
        SearchIndexer { engine, has_backlog: false, has_jobs: false }
    }
}

impl Receives<Backlog> for SearchIndexer {
    fn receive(&mut self, Backlog(has_backlog): Backlog) {
        self.has_backlog = has_backlog;
    }
}

impl Receives<DispatcherStatus> for SearchIndexer {
    fn receive(&mut self, status: DispatcherStatus) {
        self.has_jobs = status.has_jobs;
    }
}

impl Periodic for SearchIndexer {
    const SCHEDULE: Schedule = Schedule::new(NAME, EVERY).idle_up_to(EVERY_IDLE).rest_up_to(REST_MAX);

    async fn pass(&mut self) -> anyhow::Result<Progress> {
        let has_more = index::step(&self.engine.pool).await?;
        Ok(if has_more && !self.has_backlog {
            Progress::More
        } else if has_more || self.has_jobs {
            Progress::Done
        } else {
            Progress::Idle
        })
    }
}
