//! LossDetector: notices an outdated PostgreSQL server and a database that went back in time, and repairs what it can.
//!
//! Boundary: PostgreSQL no longer has data that it committed.
//! Takes: the copies of the watermark in Redis and in this process, and the finishes that this process has confirmed.
//! Leaves: the next watermark and its copies; after a loss its time range, the missing submissions, and lost results due again.
//! If it dies here: the detector finds the same loss, because it updates a copy only after comparing it with the
//! database. Every step of a repair is safe to redo.
//! Poison: a stream entry that doesn't name a submission is skipped.
//!
//! It compares the database's watermark with copies in Redis and in memory.

mod evidence;
mod position;
mod repair;

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use judge_relay_store::recovery::{data_losses, watermarks};
use judge_relay_stream::StoredPosition;
use judge_relay_supervision::Progress;
use uuid::Uuid;

pub use self::evidence::Evidence;
pub use self::position::require_known_timeline;
use self::repair::Repair;
use crate::actors::Engine;
use crate::actors::periodic::{Periodic, Schedule};

/// The actor's name.
pub const NAME: &str = "LossDetector";
/// The interval between watermarks.
const EVERY: Duration = Duration::from_secs(1);
/// The same while no finishes arrive.
const EVERY_IDLE: Duration = Duration::from_secs(3);

/// The actor.
pub struct LossDetector {
    engine: Arc<Engine>,
    repairs: HashMap<Uuid, Repair>,
}

impl Periodic for LossDetector {
    const SCHEDULE: Schedule = Schedule::new(NAME, EVERY).idle_up_to(EVERY_IDLE).back_off_up_to(EVERY);

    async fn pass(&mut self) -> anyhow::Result<Progress> {
        let engine = &*self.engine;
        // Taken before the check, which then records the loss that explains them.
        let unknown = engine.evidence.lock().unknown.clone();
        check(engine).await?;
        let losses = data_losses::recent(&engine.pool).await?;
        if let Some(newest) = losses.last() {
            data_losses::note_missing(&engine.pool, newest.id, &unknown).await?;
        }
        engine.evidence.lock().unknown.drain(..unknown.len());
        self.repairs.retain(|id, _| losses.iter().any(|loss| loss.id == *id));
        for loss in losses.iter().rev() {
            if self.repairs.entry(loss.id).or_insert_with(|| Repair::new(engine)).step(engine, loss).await? {
                return Ok(Progress::More);
            }
        }
        Ok(if engine.evidence.has_finish_within(EVERY_IDLE) { Progress::Rest(EVERY) } else { Progress::Idle })
    }
}

impl LossDetector {
    /// An actor that has repaired nothing yet.
    pub fn new(engine: Arc<Engine>) -> LossDetector {
        LossDetector { engine, repairs: HashMap::new() }
    }
}

/// Compares the copies with the database, then renews them. The copies are read first: they are never ahead of a healthy database.
async fn check(engine: &Engine) -> anyhow::Result<()> {
    let stored = require_known_timeline(engine.pool.connector(), &engine.streams, &engine.evidence).await;
    let shared = stored.as_ref().and_then(StoredPosition::position).and_then(|position| position.watermark);
    if shared.is_none() {
        // Redis may have been flushed: the Reconciler should look.
        engine.addresses.reconciler.wake();
    }
    let own = engine.evidence.lock().watermark;
    let copies: Vec<_> = shared.into_iter().chain(own).collect();
    let checked = watermarks::check_and_advance(&engine.pool, &copies).await;
    if let Ok((server, newest)) = checked {
        engine.pool.require_timeline(server);
        if let Some(last) = own.filter(|last| last.timeline != i64::from(server.number)) {
            watermarks::extend_losses(&engine.pool, last).await?;
        }
        engine.evidence.lock().watermark = newest;
    }
    if let Some(stored) = &stored {
        position::copy(engine, stored, checked.is_ok()).await;
    }
    Ok(checked.map(drop)?)
}
