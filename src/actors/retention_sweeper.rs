//! RetentionSweeper: removes what has expired, a little at a time. Nothing that is unfinished, or that something unfinished rests on.
//!
//! Boundary: clean-up.
//! Takes: rows and `events` entries that are over, and older than their keeping time.
//! Leaves: them gone, in small batches.
//! If it dies here: the next pass goes on; every deletion stands by itself.
//! Poison: none.

use std::sync::Arc;
use std::time::Duration;

use actix::{Actor, Context, Supervised};

use super::{Engine, policy};
use crate::store::{reconciliation, retention};
use crate::supervision::{ActorHandle, CheckedPolicy, Escalation, PassLoop, PolicyError, Progress};
use crate::telemetry::METRICS;

/// The actor's name.
pub const NAME: &str = "RetentionSweeper";
/// Between two passes that found nothing.
const EVERY: Duration = Duration::from_secs(60);
/// Rows of each kind, and submissions whose rows go together, in one pass.
const BATCH: i32 = 1_000;
/// Moves of the ledger that are folded in one pass: more than are written between two.
const MOVES: i32 = 200_000;

/// How it is supervised.
pub fn supervised() -> Result<CheckedPolicy, PolicyError> {
    let mut policy = policy(NAME, Escalation::BackOffToAMinute);
    policy.passes.idle = EVERY;
    policy.passes.back_off_max = EVERY;
    policy.checked()
}

/// The actor.
pub struct RetentionSweeper {
    handle: ActorHandle,
    engine: Arc<Engine>,
}

impl RetentionSweeper {
    /// An actor for this process's tables and streams.
    pub fn new(handle: ActorHandle, engine: Arc<Engine>) -> RetentionSweeper {
        RetentionSweeper { handle, engine }
    }
}

/// One pass.
pub async fn pass(engine: &Engine) -> anyhow::Result<Progress> {
    let (swept, tables) = retention::sweep(&engine.pool, &engine.config.keep, BATCH).await;
    for swept in &swept {
        METRICS.rows_swept_total.with_label_values(&[&swept.table]).inc_by(swept.rows as u64);
    }
    tables?;
    let events = super::event_log_writer::sweep(engine).await?;
    reconciliation::fold(&engine.pool, MOVES).await?;
    engine.streams.trim_events(engine.config.pace.events_age).await?;
    Ok(if swept.is_empty() && events == 0 { Progress::Idle } else { Progress::More })
}

impl Actor for RetentionSweeper {
    type Context = Context<Self>;

    fn started(&mut self, ctx: &mut Self::Context) {
        let engine = Arc::clone(&self.engine);
        PassLoop::spawn(&self.handle, ctx, async move || pass(&engine).await);
    }
}

impl Supervised for RetentionSweeper {}
