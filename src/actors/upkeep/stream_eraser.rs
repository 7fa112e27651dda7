//! StreamEraser: deletes the entries of erased users from the events stream.
//!
//! Boundary: none; repeating its work is harmless.
//! Takes: the rows of `erased_submissions` that are due.
//! Leaves: only the blanked entries of those submissions in the stream, and then their rows marked as done.
//! If it dies here: the rows are still due, and the next scan starts from the beginning.
//! Poison: none.
//!
//! It reads the whole stream, because a resent event has several entries and the outbox knows only the last one. It
//! leaves the blanked copies that the erasure sends in their place.

use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;

use judge_relay_store::upkeep::erasure::events;
use judge_relay_supervision::Progress;
use uuid::Uuid;

use crate::actors::Engine;
use crate::actors::periodic::{Periodic, Schedule};

pub const NAME: &str = "StreamEraser";
/// The interval between checks for erased submissions.
const EVERY: Duration = Duration::from_secs(2);
/// The interval while there are none. An erasure waits for the next check.
const EVERY_IDLE: Duration = Duration::from_secs(6);
/// The most submissions that one scan looks for.
const SUBMISSIONS_MAX: i32 = 20_000;

pub struct StreamEraser {
    engine: Arc<Engine>,
    /// What the current scan is looking for.
    submissions: HashSet<Uuid>,
    /// The last entry that the current scan has read, or `None` between scans.
    scanned_to: Option<String>,
}

impl StreamEraser {
    pub fn new(engine: Arc<Engine>) -> StreamEraser {
        StreamEraser { engine, submissions: HashSet::new(), scanned_to: None }
    }
}

impl Periodic for StreamEraser {
    const SCHEDULE: Schedule = Schedule::new(NAME, EVERY).idle_up_to(EVERY_IDLE);

    async fn pass(&mut self) -> anyhow::Result<Progress> {
        let Engine { pool, streams, .. } = &*self.engine;
        if self.scanned_to.is_none() {
            self.submissions = HashSet::from_iter(events::due_in_redis(pool, SUBMISSIONS_MAX).await?);
        }
        if self.submissions.is_empty() {
            return Ok(Progress::Idle);
        }
        self.scanned_to = streams.erase_entries(&self.submissions, self.scanned_to.as_deref()).await?;
        if self.scanned_to.is_none() {
            events::mark_gone_from_redis(pool, Vec::from_iter(self.submissions.drain())).await?;
        }
        Ok(Progress::More)
    }
}
