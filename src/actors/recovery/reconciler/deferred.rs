//! What the Reconciler does for jobs that lack a language or a file: it returns deferred ones to their users' queues
//! once the judger has that, and ends runs if it keeps failing.

use judge_relay_protocol::controller::judge::{JudgeKind, Queue};
use judge_relay_protocol::controller::lost::Watch;
use judge_relay_protocol::flow::deferral::{BLIND_WAIT, all_missing};
use judge_relay_protocol::flow::faults::RUNS_END_AFTER;
use judge_relay_store::StoreResult;
use judge_relay_store::delivery::controller;
use judge_relay_store::delivery::outbox::deferred;
use judge_relay_store::problems::runs;

use super::{Engine, NAME};

/// Returns how many jobs it has released; `None` if none was deferred.
pub(super) async fn release(engine: &Engine, judge: JudgeKind, watch: &Watch<'_>) -> StoreResult<Option<usize>> {
    let mut awaited = deferred::awaited(&engine.pool).await?;
    if awaited.is_empty() {
        return Ok(None);
    }
    let evidence = controller::roster(&engine.pool).await?.evidence;
    let lacked = match (judge, watch.queue.at_last_report()) {
        (JudgeKind::Judger, Queue::Jobs(report, waiting)) => {
            Some((report.at, all_missing(waiting, &evidence, watch.now)))
        }
        // Also if heng-controller has replaced the judger that wrote the report.
        _ => None,
    };
    let seen_at = match lacked {
        Some((reported_at, missing)) => {
            awaited.retain(|one| !missing.contains(one));
            reported_at
        }
        None => watch.now - BLIND_WAIT,
    };
    let released = deferred::release(&engine.pool, &awaited, seen_at).await?;
    if released > 0 {
        log::info!("{NAME}: {released} submissions that waited for a language or for test data are due again");
        engine.addresses.poller.wake();
    }
    Ok(Some(released))
}

/// Returns how many runs it has ended.
pub(super) async fn end_runs(engine: &Engine, watch: &Watch<'_>, has_deferred_jobs: bool) -> StoreResult<usize> {
    let Queue::Jobs(_, waiting) = watch.queue else { return Ok(0) };
    // Downloads also fail while the service is down, so they get the same time after its start.
    if watch.listening_for < RUNS_END_AFTER || !(has_deferred_jobs || waiting.has_stuck_job()) {
        return Ok(0);
    }
    runs::fail_for_lasting_faults(&engine.pool).await
}
