//! RejudgeRunner: executes rejudge batches and event replays in small steps. It decides no verdict and sends nothing.
//!
//! Boundary: one operator command → many rejudges or replayed events.
//! Takes: unfinished batches and replays: first their selection, then as many waiting items as their limit allows.
//! Leaves: the selection copied into items; new generations or requeued events, committed with their items' state.
//! If it dies here: the next pass continues from the batch's rows; an item is started and marked atomically.
//! Poison: an item that cannot be started is marked as failed with the reason; the others continue.

mod replays;

use std::sync::Arc;
use std::time::Duration;

use uuid::Uuid;

use super::Engine;
use super::periodic::{Periodic, Schedule};
use crate::protocol::SubmissionId;
use crate::protocol::heng::json::Problem;
use crate::protocol::heng::request::Patch;
use crate::store::rejudge::RejudgeItem;
use crate::store::rejudge_batches::work::{self, Next, Open};
use crate::store::rejudge_batches::{NewBatch, repeats, shadows};
use crate::store::results::Rules;
use crate::store::{Pool, StoreError};
use crate::supervision::{Progress, catch_item};
use crate::telemetry::METRICS;

/// The actor's name.
pub const NAME: &str = "RejudgeRunner";
/// The interval between idle passes.
const EVERY: Duration = Duration::from_secs(1);
/// Batches looked at in one pass.
const BATCHES: i32 = 20;
/// Submissions selected in one transaction.
const SELECTED_TOGETHER: i32 = 1_000;
/// Items begun in one transaction; each may carry a text of a hundred kilobytes.
const BEGUN_TOGETHER: i32 = 50;
/// Verdicts of shadows applied in one transaction; each may have a result of ten megabytes.
const APPLIED_TOGETHER: i32 = 20;
/// Shadows cancelled in one transaction.
const WITHDRAWN_TOGETHER: i32 = 500;

/// The actor.
pub struct RejudgeRunner(pub Arc<Engine>);

impl Periodic for RejudgeRunner {
    const SCHEDULE: Schedule = Schedule::new(NAME, EVERY).idle_up_to(Duration::from_secs(2));

    async fn pass(&mut self) -> anyhow::Result<Progress> {
        pass(&self.0).await
    }
}

/// One pass over the batches and one over the replays, even if the first fails.
pub async fn pass(engine: &Engine) -> anyhow::Result<Progress> {
    let (batches, replays) = (batches(engine).await, replays::pass(engine).await);
    Ok(if batches? | replays? { Progress::More } else { Progress::Idle })
}

/// One step of every batch, so that a long one does not delay a short one. A batch that fails does not stop the others.
async fn batches(engine: &Engine) -> anyhow::Result<bool> {
    let (mut moved, mut error) = (false, None);
    for batch in work::open(&engine.pool, BATCHES).await? {
        match step(engine, &batch).await {
            Ok(has_moved) => moved |= has_moved,
            Err(failed) => error = error.or(Some(anyhow::anyhow!("batch {}: {failed}", batch.id))),
        }
    }
    error.map_or(Ok(moved), Err)
}

/// Records finished items, then selects or starts the next ones. True: more work may be waiting.
async fn step(engine: &Engine, batch: &Open) -> Result<bool, StoreError> {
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
async fn apply_next(engine: &Engine, batch: &Open) -> Result<bool, StoreError> {
    let pace = &engine.config.pace;
    let rules = Rules { budget: pace.budget, retry: pace.retry, streak_max: pace.streak_max };
    match shadows::apply_next(&engine.pool, batch.id, &rules, APPLIED_TOGETHER).await {
        Ok(applied) => return Ok(applied.is_some_and(|applied| applied > 0)),
        Err(StoreError::Refused(why)) => log::warn!("{NAME}: batch {}: {why}", batch.id),
        Err(error) => return Err(error),
    }
    match shadows::apply_next(&engine.pool, batch.id, &rules, 1).await {
        Err(StoreError::Refused(why)) => {
            let first = shadows::first_judged(&engine.pool, batch.id).await?;
            fail(&engine.pool, batch.id, &first.map(|id| (id, why)).into_iter().collect::<Vec<_>>()).await?;
        }
        other => drop(other?),
    }
    Ok(true)
}

/// Starts the first queued submissions of a new batch in the caller's task: by the next pass they might have a verdict from the old
/// tests. What fails here, or is dropped, is left to that pass.
pub async fn start_queued(pool: &Pool, batch: &NewBatch) {
    if let Err(error) = begin_next(pool, batch.id, batch.patch.as_deref()).await {
        log::warn!("batch {} starts with the next pass of {NAME}: {error}", batch.id);
    }
}

/// Begins or fails the next waiting items; returns how many.
async fn begin_next(pool: &Pool, batch: Uuid, patch: Option<&str>) -> Result<usize, StoreError> {
    let (mut ready, mut failed) = (Vec::new(), Vec::new());
    for item in work::next(pool, batch, BEGUN_TOGETHER).await? {
        let submission = item.submission;
        match catch_item(async { prepare(item, patch) }).await {
            Ok(Ok(generation_to_start)) => ready.push(generation_to_start),
            Ok(Err(message)) => failed.push((submission, message)),
            Err(panic) => failed.push((submission, panic.to_string())),
        }
    }
    let reported = fail(pool, batch, &failed).await?;
    if ready.is_empty() {
        return Ok(reported);
    }
    let begun = match work::begin(pool, batch, &ready).await {
        Ok(begun) => begun.unwrap_or(0),
        Err(StoreError::Refused(_)) => return Ok(reported + begin_one_by_one(pool, batch, &ready).await?),
        Err(error) => return Err(error),
    };
    count("begun", begun);
    Ok(reported + begun)
}

/// Isolates the bad item after the whole group was refused.
async fn begin_one_by_one(pool: &Pool, batch: Uuid, ready: &[RejudgeItem]) -> Result<usize, StoreError> {
    let mut moved = 0;
    for item in ready {
        match work::begin(pool, batch, std::slice::from_ref(item)).await {
            Ok(begun) => {
                count("begun", begun.unwrap_or(0));
                moved += begun.unwrap_or(0);
            }
            Err(StoreError::Refused(why)) => moved += fail(pool, batch, &[(item.submission, why)]).await?,
            Err(error) => return Err(error),
        }
    }
    Ok(moved)
}

async fn fail(pool: &Pool, batch: Uuid, failed: &[(SubmissionId, String)]) -> Result<usize, StoreError> {
    if failed.is_empty() {
        return Ok(0);
    }
    let reported = work::fail(pool, batch, failed).await?;
    count("failed", reported);
    Ok(reported)
}

fn count(outcome: &str, items: usize) {
    METRICS.rejudge_items_total.with_label_values(&[outcome]).inc_by(u64::try_from(items).unwrap_or(u64::MAX));
}

/// The generation to start, or why that is impossible.
fn prepare(item: Next, patch: Option<&str>) -> Result<RejudgeItem, String> {
    let from = item.from.ok_or("the tenant has no such submission any more")?;
    if !item.has_request {
        return Err(crate::store::rejudge::NO_REQUEST.to_owned());
    }
    let request = match (patch, item.body) {
        (Some(patch), Some(body)) => {
            let patched = Patch::parse(patch.as_bytes()).and_then(|patch| patch.apply(&body));
            Some(patched.map_err(|problems| describe(&problems))?)
        }
        _ => None,
    };
    Ok(RejudgeItem { submission: item.submission, from, request })
}

/// The first few problems; the rest is counted.
fn describe(problems: &[Problem]) -> String {
    const SHOWN: usize = 5;
    let shown: Vec<String> = problems.iter().take(SHOWN).map(Problem::to_string).collect();
    let more = problems.len().saturating_sub(SHOWN);
    let rest = if more > 0 { format!("; and {more} more problems") } else { String::new() };
    format!("the patched request breaks rules: {}{rest}", shown.join("; "))
}
