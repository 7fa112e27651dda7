//! Starts the items of a rejudge batch: the first ones when the batch is created, the others in the passes of RejudgeRunner.

use judge_relay_base::telemetry::METRICS;
use judge_relay_protocol::SubmissionId;
use judge_relay_protocol::heng::json::Violation;
use judge_relay_protocol::heng::request::Patch;
use judge_relay_store::delivery::transitions::RejudgeItem;
use judge_relay_store::operator::rejudge_batches::NewBatch;
use judge_relay_store::operator::rejudge_batches::work::{self, Next};
use judge_relay_store::{Pool, StoreError};
use judge_relay_supervision::catch_item;
use uuid::Uuid;

/// Items begun in one transaction; each may carry a text of a hundred kilobytes.
pub const BEGUN_TOGETHER: i32 = 50;

/// Starts the first queued submissions of a new batch in the caller's task: by the next pass they might have a verdict from the old
/// tests. What fails here, or is dropped, is left to that pass.
pub async fn start_queued(pool: &Pool, batch: &NewBatch) {
    if let Err(error) = begin_next(pool, batch.id, batch.patch.as_deref()).await {
        log::warn!("batch {} starts with the next pass of RejudgeRunner: {error}", batch.id);
    }
}

/// Begins, skips or fails the next waiting items; returns how many.
pub async fn begin_next(pool: &Pool, batch: Uuid, patch: Option<&str>) -> Result<usize, StoreError> {
    let (mut ready, mut overtaken, mut failed) = (Vec::new(), Vec::new(), Vec::new());
    for item in work::next(pool, batch, BEGUN_TOGETHER).await? {
        let (submission, from) = (item.submission, item.from);
        match catch_item(async { prepare(item, patch) }).await {
            Ok(Ok(Some(generation_to_start))) => ready.push(generation_to_start),
            Ok(Ok(None)) => overtaken.extend(from.map(|from| (submission, from))),
            Ok(Err(message)) => failed.push((submission, message)),
            Err(panic) => failed.push((submission, panic.to_string())),
        }
    }
    let mut reported = fail(pool, batch, &failed).await?;
    if !overtaken.is_empty() {
        let skipped = work::skip(pool, batch, &overtaken).await?;
        count("overtaken", skipped);
        reported += skipped;
    }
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
            Err(StoreError::Refused(why)) => moved += fail(pool, batch, &[(item.submission, why.message)]).await?,
            Err(error) => return Err(error),
        }
    }
    Ok(moved)
}

/// Marks items as failed, each with its reason; returns how many.
pub async fn fail(pool: &Pool, batch: Uuid, failed: &[(SubmissionId, String)]) -> Result<usize, StoreError> {
    if failed.is_empty() {
        return Ok(0);
    }
    let reported = work::fail(pool, batch, failed).await?;
    count("failed", reported);
    Ok(reported)
}

/// Counts items with this outcome in the metrics.
pub fn count(outcome: &str, items: usize) {
    METRICS.rejudge_items_total.with_label_values(&[outcome]).inc_by(u64::try_from(items).unwrap_or(u64::MAX));
}

/// The generation to start, or why that is impossible. `None` if newer decisions have left nothing to do.
///
/// The request ends up as if the batch had finished before the newer rejudges: it gets the parts that they have not replaced.
fn prepare(item: Next, patch: Option<&str>) -> Result<Option<RejudgeItem>, String> {
    let from = item.from.ok_or("the tenant has no such submission any more")?;
    if item.is_overtaken {
        return Ok(None);
    }
    if !item.has_request {
        return Err(judge_relay_store::operator::rejudge::NO_REQUEST.to_owned());
    }
    let request = match (patch, item.body) {
        (Some(patch), Some(body)) => {
            let patch = Patch::parse(patch.as_bytes()).map_err(|problems| describe(&problems))?;
            let Some(patch) = patch.without(&item.newer_parts) else { return Ok(None) };
            Some(patch.apply(&body).map_err(|problems| describe(&problems))?.into())
        }
        _ => None,
    };
    Ok(Some(RejudgeItem { submission: item.submission, from, request }))
}

/// The first few problems; the rest is counted.
fn describe(problems: &[Violation]) -> String {
    const SHOWN: usize = 5;
    let shown: Vec<String> = problems.iter().take(SHOWN).map(Violation::to_string).collect();
    let more = problems.len().saturating_sub(SHOWN);
    let rest = if more > 0 { format!("; and {more} more problems") } else { String::new() };
    format!("the patched request breaks rules: {}{rest}", shown.join("; "))
}
