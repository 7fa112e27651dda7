//! RejudgeRunner: executes rejudge batches and event replays in small steps. It decides no verdict and sends nothing.
//!
//! Boundary: a batch is only partly done.
//! Takes: unfinished batches and replays: first their selection, then as many waiting items as their limit allows.
//! Leaves: the selection copied into items; new generations or requeued events, committed with their items' state.
//! If it dies here: the next loop iteration continues from the batch's rows. An item is started and marked as started
//! in the same transaction.
//! Poison: an item that can't be started is marked as `failed`, with the reason, and the other items continue.
//!
//! Each rejudge or replay is a *batch* with one *item* per selected submission. The runner begins by copying the
//! selection into items. Otherwise, a filter such as `--verdict wrong_answer` would match different submissions each
//! time, because the batch itself changes their verdicts.
//!
//! When you create, resume or apply a batch over HTTP or in the dashboard, the replica wakes its runner. If you use a
//! command, a runner finds the batch within 2 seconds. After starting items of a batch with up to 100 submissions, the
//! runner polls quickly for 10 seconds, so that the batch ends soon after its last verdict.

mod pace;
mod replays;

use std::sync::Arc;
use std::time::Duration;

use judge_relay_operations::operator::rejudge_items::{BEGUN_TOGETHER, begin_next, count, fail};
use judge_relay_store::StoreError;
use judge_relay_store::delivery::judge_results::ResultRules;
use judge_relay_store::operator::rejudge_batches::work::{self, OpenBatch};
use judge_relay_store::operator::rejudge_batches::{repeats, shadows};
use judge_relay_supervision::Progress;
use tokio::time::Instant;

use self::pace::SmallBatches;
use crate::actors::Engine;
use crate::actors::isolation::{Suspended, caught};
use crate::actors::periodic::{Periodic, Schedule};

/// The actor's name.
pub const NAME: &str = "RejudgeRunner";
/// The interval between idle passes.
const EVERY: Duration = Duration::from_secs(1);
/// The pause after a page of batches without work, while other pages may have some.
const NEXT_PAGE_AFTER: Duration = Duration::from_millis(50);
/// How many active batches of each lane one pass looks at.
const BATCHES: i32 = 20;
/// Submissions that one transaction of a selection scans.
const SCANNED_TOGETHER: i32 = 5_000;
/// Verdicts of shadows applied in one transaction; each may have a result of ten megabytes.
const APPLIED_TOGETHER: i32 = 20;
/// Shadows cancelled in one transaction.
const WITHDRAWN_TOGETHER: i32 = 500;

/// The actor.
pub struct RejudgeRunner {
    engine: Arc<Engine>,
    /// Counts the passes, so that each looks at the next page of batches.
    page: u32,
    /// The passes since the last one that found work or rested.
    empty_passes: i64,
    /// When a small batch last moved, while one is running.
    small_moved_at: Option<Instant>,
    suspended: Suspended,
}

/// What a pass has found.
struct Visit {
    has_moved: bool,
    /// Whether a small batch is running, and whether one has moved.
    small: SmallBatches,
    /// How many passes it takes to look at every batch.
    pages: i64,
}

impl Visit {
    fn progress(&self) -> Progress {
        if self.has_moved { Progress::More } else { Progress::Idle }
    }
}

impl RejudgeRunner {
    pub fn new(engine: Arc<Engine>) -> RejudgeRunner {
        RejudgeRunner { engine, page: 0, empty_passes: 0, small_moved_at: None, suspended: Suspended::default() }
    }
}

impl Periodic for RejudgeRunner {
    const SCHEDULE: Schedule = Schedule::new(NAME, EVERY).idle_up_to(Duration::from_secs(2));

    async fn pass(&mut self) -> anyhow::Result<Progress> {
        let page = self.page;
        self.page = page.wrapping_add(1);
        let visit = pass_over(&self.engine, page, &mut self.suspended).await?;
        self.small_moved_at = match visit.small {
            SmallBatches::Absent => None,
            SmallBatches::Waiting => self.small_moved_at,
            SmallBatches::Moved => Some(Instant::now()),
        };
        self.empty_passes += 1;
        if !visit.has_moved && self.empty_passes < visit.pages {
            return Ok(Progress::Little(NEXT_PAGE_AFTER));
        }
        self.empty_passes = 0;
        // With several pages of batches, additional passes would cost too much.
        let moved_at = self.small_moved_at.filter(|_| !visit.has_moved && visit.pages == 1);
        Ok(moved_at.and_then(|at| pace::pause_for_small_batch(at.elapsed())).map_or(visit.progress(), Progress::Little))
    }
}

/// One pass over the first page, for callers that drive the passes themselves.
pub async fn pass(engine: &Engine) -> anyhow::Result<Progress> {
    Ok(pass_over(engine, 0, &mut Suspended::default()).await?.progress())
}

/// One pass over a page of batches and one over the replays, even if the first fails.
async fn pass_over(engine: &Engine, page: u32, suspended: &mut Suspended) -> anyhow::Result<Visit> {
    let batches = batches(engine, page, suspended).await;
    let replays = replays::pass(engine, suspended).await;
    let mut visit = batches?;
    visit.has_moved |= replays?;
    Ok(visit)
}

/// One step of every batch, so that a long one does not delay a short one. A batch that fails does not stop the others.
async fn batches(engine: &Engine, page: u32, suspended: &mut Suspended) -> anyhow::Result<Visit> {
    let open = work::open(&engine.pool, BATCHES, page).await?;
    let pages = open.iter().map(|batch| batch.pages).max().unwrap_or(1);
    let mut visit = Visit { has_moved: false, small: SmallBatches::Absent, pages };
    let mut error = None;
    for batch in open {
        match suspended.step(batch.id, step(engine, &batch)).await {
            Ok(has_moved) => {
                visit.has_moved |= has_moved;
                visit.small = visit.small.max(SmallBatches::of(&batch, has_moved));
            }
            Err(failed) => error = error.or(Some(anyhow::anyhow!("batch {}: {failed}", batch.id))),
        }
    }
    error.map_or(Ok(visit), Err)
}

/// Records finished items, then selects or starts the next ones. True: more work may be waiting.
async fn step(engine: &Engine, batch: &OpenBatch) -> Result<bool, StoreError> {
    for state in work::settle(&engine.pool, batch.id).await? {
        count(&state, 1);
    }
    if batch.is_shadow && shadows::withdraw(&engine.pool, batch.id, WITHDRAWN_TOGETHER).await? > 0 {
        return Ok(true);
    }
    let moved = if batch.is_applying {
        apply_next(engine, batch).await?
    } else if !batch.is_running {
        false
    } else if batch.is_repeated && repeats::start_next_runs(&engine.pool, batch.id, BEGUN_TOGETHER).await? > 0 {
        true
    } else if batch.is_selected {
        begin_next(&engine.pool, batch.id, batch.patch.as_deref()).await? > 0
    } else {
        work::select(&engine.pool, batch.id, SCANNED_TOGETHER).await?.is_some()
    };
    if moved && batch.is_selected {
        engine.addresses.poller.wake();
    }
    if work::finish(&engine.pool, batch.id).await? {
        log::info!("{NAME}: batch {} is finished", batch.id);
    }
    Ok(moved)
}

/// Applies the next shadow verdicts. If they are refused together, it retries one by one and reports the bad one.
async fn apply_next(engine: &Engine, batch: &OpenBatch) -> Result<bool, StoreError> {
    let pace = &engine.config.pace;
    let rules = ResultRules { budget: pace.budget, retry: pace.retry, streak_max: pace.streak_max };
    match caught(shadows::apply_next(&engine.pool, batch.id, &rules, APPLIED_TOGETHER)).await {
        Ok(applied) => return Ok(applied.is_some_and(|applied| applied > 0)),
        Err(StoreError::Refused(why)) => log::warn!("{NAME}: batch {}: {why}", batch.id),
        Err(error) => return Err(error),
    }
    match caught(shadows::apply_next(&engine.pool, batch.id, &rules, 1)).await {
        Err(StoreError::Refused(why)) => {
            let first = shadows::first_judged(&engine.pool, batch.id).await?;
            fail(&engine.pool, batch.id, &first.map(|id| (id, why.message)).into_iter().collect::<Vec<_>>()).await?;
        }
        other => drop(other?),
    }
    Ok(true)
}
