//! StatisticsKeeper: counts what passed each stage of the journey, how fast, and what failed there. Nobody waits for it.
//!
//! Boundary: what happened → what is remembered of it.
//! Takes: the rows that attempts, results and dead letters have left since the last time.
//! Leaves: counts and histograms by the minute, and how far they go, in one transaction. On a new installation also PostgreSQL's own
//!   statistics of the tables, as soon as there are rows.
//! If it dies here: the next pass of any process goes on where the last one that committed ended.
//! Poison: none; what cannot be counted for a day is left out.

use std::cell::Cell;
use std::sync::Arc;
use std::time::Duration;

use actix::{Actor, Context, Supervised};
use tokio::time::Instant;

use super::quiet::Rounds;
use super::{Engine, policy};
use crate::store::new_tables::{self, TableState};
use crate::store::statistics;
use crate::supervision::{ActorHandle, CheckedPolicy, Escalation, PassLoop, PolicyError, Progress};

/// The actor's name.
pub const NAME: &str = "StatisticsKeeper";
/// Between two passes; all processes together pass as often as there are processes, and share the work.
const EVERY: Duration = Duration::from_secs(5);
/// No rest after a slow one is longer.
const REST_MAX: Duration = Duration::from_secs(60);
/// While new tables are being filled they are looked at this often.
const FILLING: Duration = Duration::from_millis(500);

/// How it is supervised.
pub fn supervised() -> Result<CheckedPolicy, PolicyError> {
    let mut policy = policy(NAME, Escalation::BackOffToAMinute);
    policy.passes.idle = EVERY;
    policy.checked()
}

/// The actor.
pub struct StatisticsKeeper {
    handle: ActorHandle,
    engine: Arc<Engine>,
}

impl StatisticsKeeper {
    /// An actor for this process's tables.
    pub fn new(handle: ActorHandle, engine: Arc<Engine>) -> StatisticsKeeper {
        StatisticsKeeper { handle, engine }
    }
}

/// One pass.
pub async fn pass(engine: &Engine) -> anyhow::Result<Progress> {
    let began = Instant::now();
    let has_more = statistics::count(&engine.pool).await?;
    Ok(if has_more { Progress::More } else { Progress::idle_after(began.elapsed(), REST_MAX) })
}

impl Actor for StatisticsKeeper {
    type Context = Context<Self>;

    fn started(&mut self, ctx: &mut Self::Context) {
        let (engine, rounds) = (Arc::clone(&self.engine), Rounds::of(&self.engine));
        let are_known = Cell::new(false);
        let counted_at: Cell<Option<Instant>> = Cell::new(None);
        let look = async move || {
            let newness =
                if are_known.get() { TableState::Analysed } else { new_tables::analyse(&engine.pool).await? };
            are_known.set(newness == TableState::Analysed);
            // Counting as often as new tables are looked at would hold up the first submissions.
            if newness == TableState::Filling && counted_at.get().is_some_and(|at| at.elapsed() < EVERY) {
                return Ok(Progress::Little(FILLING));
            }
            let progress = pass(&engine).await?;
            counted_at.set(Some(Instant::now()));
            Ok(if newness == TableState::Filling { Progress::Little(FILLING) } else { progress })
        };
        PassLoop::spawn(&self.handle, ctx, async move || rounds.pass(look()).await);
    }
}

impl Supervised for StatisticsKeeper {}
