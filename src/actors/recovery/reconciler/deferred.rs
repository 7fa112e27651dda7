//! How the Reconciler returns deferred jobs to their users' queues once the judger has what they lacked.

use judge_relay_protocol::controller::lost::Watch;
use judge_relay_protocol::flow::deferral;
use judge_relay_store::StoreResult;
use judge_relay_store::delivery::controller;
use judge_relay_store::delivery::outbox::deferred;

use super::{Engine, NAME};

/// Returns how many jobs it has released; `None` if none was deferred.
pub(super) async fn release(engine: &Engine, is_judger: bool, watch: &Watch<'_>) -> StoreResult<Option<usize>> {
    let mut awaited = deferred::awaited(&engine.pool).await?;
    if awaited.is_empty() {
        return Ok(None);
    }
    // Another judge may have replaced the judger, and lacks nothing as far as anybody knows.
    let report = watch.report.filter(|_| is_judger);
    if let Some(report) = report {
        let roster = controller::roster(&engine.pool).await?;
        let missing = deferral::all_missing(report, &roster.evidence, watch.now);
        awaited.retain(|one| !missing.contains(one));
    }
    let released = deferred::release(&engine.pool, &awaited, report.map_or(watch.now, |report| report.at)).await?;
    if released > 0 {
        log::info!("{NAME}: {released} submissions that waited for a language or for test data are due again");
        engine.addresses.poller.wake();
    }
    Ok(Some(released))
}
