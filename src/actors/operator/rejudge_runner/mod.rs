//! RejudgeRunner: executes rejudge batches and event replays in small steps. It decides no verdict and sends nothing.
//!
//! Boundary: a batch is only partly done.
//! Takes: unfinished batches and replays: first their selection, then as many waiting items as their limit allows.
//! Leaves: the selection copied into items; new generations or requeued events, committed with their items' state.
//! If it dies here: the next pass continues from the batch's rows; an item is started and marked atomically.
//! Poison: an item that cannot be started is marked as failed with the reason; the others continue.

mod replays;

use std::sync::Arc;
use std::time::Duration;

use judge_relay_operations::operator::rejudge_items::{BEGUN_TOGETHER, begin_next, count, fail};
use judge_relay_store::StoreError;
use judge_relay_store::delivery::judge_results::ResultRules;
use judge_relay_store::operator::rejudge_batches::work::{self, OpenBatch};
use judge_relay_store::operator::rejudge_batches::{repeats, shadows};
use judge_relay_supervision::Progress;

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
/// Submissions selected in one transaction.
const SELECTED_TOGETHER: i32 = 1_000;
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
    suspended: Suspended,
}

/// What a pass has found.
struct Visit {
    has_moved: bool,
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
        RejudgeRunner { engine, page: 0, empty_passes: 0, suspended: Suspended::default() }
    }
}

impl Periodic for RejudgeRunner {
    const SCHEDULE: Schedule = Schedule::new(NAME, EVERY).idle_up_to(Duration::from_secs(2));

    async fn pass(&mut self) -> anyhow::Result<Progress> {
        let page = self.page;
        self.page = page.wrapping_add(1);
        let visit = pass_over(&self.engine, page, &mut self.suspended).await?;
        self.empty_passes += 1;
        if !visit.has_moved && self.empty_passes < visit.pages {
            return Ok(Progress::Little(NEXT_PAGE_AFTER));
        }
        self.empty_passes = 0;
        Ok(visit.progress())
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
    let mut visit = Visit { has_moved: false, pages: open.iter().map(|batch| batch.pages).max().unwrap_or(1) };
    let mut error = None;
    for batch in open {
        match suspended.step(batch.id, step(engine, &batch)).await {
            Ok(has_moved) => visit.has_moved |= has_moved,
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
        work::select(&engine.pool, batch.id, SELECTED_TOGETHER).await?.is_some()
    };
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
