//! While nothing is under way anywhere, the actors of a process ask the stores one question a second together, instead of many each.
//!
//! Not an actor. Whoever is woken or finds something to do ends the quiet for all; an error does, too, so that outages are found and told
//! by those whose business they are.

use std::cell::Cell;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tokio::sync::Mutex;
use tokio::time::Instant;

use super::Engine;
use crate::stale_connections::monotonic_ms;
use crate::store::open_work;
use crate::supervision::Progress;

/// After the last sign of work everybody looks for more by himself for so long, milliseconds.
const LOUD_MS: u64 = 5_000;
/// An answer holds for so long.
const HOLDS: Duration = Duration::from_secs(1);
/// No answer within this is none.
const LIMIT: Duration = Duration::from_secs(1);
/// Everybody makes a whole pass at least this often, whatever the answers say.
const LONGEST: Duration = Duration::from_secs(30);

/// What a process knows of the quiet.
#[derive(Debug)]
pub struct Quiet {
    /// Until this moment of the process nobody asks.
    loud_until: AtomicU64,
    /// When it was last found quiet.
    found_at: Mutex<Option<Instant>>,
}

impl Default for Quiet {
    fn default() -> Quiet {
        Quiet { loud_until: AtomicU64::new(monotonic_ms() + LOUD_MS), found_at: Mutex::default() }
    }
}

impl Quiet {
    /// There is something to do, or there will be.
    pub fn ends(&self) {
        self.loud_until.store(monotonic_ms() + LOUD_MS, Ordering::Relaxed);
    }

    /// Is nothing under way, in this process or in any other?
    pub async fn lasts(&self, engine: &Engine) -> bool {
        if monotonic_ms() < self.loud_until.load(Ordering::Relaxed) {
            return false;
        }
        let mut found_at = self.found_at.lock().await;
        if found_at.is_some_and(|at| at.elapsed() < HOLDS) {
            return true;
        }
        let is_quiet =
            tokio::time::timeout(LIMIT, nothing_waits(engine)).await.is_ok_and(|answer| answer.unwrap_or(false));
        *found_at = is_quiet.then(Instant::now);
        if !is_quiet {
            self.ends();
        }
        is_quiet
    }
}

/// One question to each store.
async fn nothing_waits(engine: &Engine) -> anyhow::Result<bool> {
    let Some(mut streams) = open_work::none(&engine.pool).await? else { return Ok(false) };
    streams.push("results".to_owned());
    Ok(!engine.streams.hold_anything(&streams).await?)
}

/// The passes of one actor, left out while it is quiet.
pub(super) struct Rounds {
    engine: Arc<Engine>,
    passed_at: Cell<Option<Instant>>,
}

impl Rounds {
    pub(super) fn of(engine: &Arc<Engine>) -> Rounds {
        Rounds { engine: Arc::clone(engine), passed_at: Cell::new(None) }
    }

    /// The pass, unless nothing waits for anybody.
    pub(super) async fn pass(&self, pass: impl Future<Output = anyhow::Result<Progress>>) -> anyhow::Result<Progress> {
        let is_due = self.passed_at.get().is_none_or(|at| at.elapsed() >= LONGEST);
        if !is_due && self.engine.quiet.lasts(&self.engine).await {
            return Ok(Progress::Idle);
        }
        self.passed_at.set(Some(Instant::now()));
        let progress = pass.await;
        // After an error, too: it would otherwise be tried again only when the next whole pass is due.
        if matches!(progress, Err(_) | Ok(Progress::More | Progress::Little(_))) {
            self.engine.quiet.ends();
        }
        progress
    }
}
