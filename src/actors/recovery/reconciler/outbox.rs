//! The search for outbox rows that no claim would find.

use judge_relay_base::telemetry::METRICS;
use judge_relay_store::outbox::Heads;
use judge_relay_store::{StoreResult, quarantine};

use crate::actors::{Engine, OutboxScanned};

/// Quarantines and reports the rows whose destination does not exist.
pub(super) async fn quarantine_unknown(engine: &Engine) -> StoreResult<()> {
    for (event_id, reason) in quarantine::sweep(&engine.pool).await? {
        METRICS.outbox_quarantined_total.inc();
        log::error!("outbox event {event_id} is quarantined: {reason}");
    }
    Ok(())
}

/// Scans the outbox from its start for the OutboxPoller, which reads only changes. A crash or failover of PostgreSQL can undo a mark
/// or repeat transaction ids, and neither shows as a change. The scan can be slow, so the poller does not do it itself.
pub(super) async fn rescan(engine: &Engine) {
    let mut heads = Heads::default();
    match heads.refresh(&engine.pool, engine.config.pace.batch).await {
        Ok(()) => engine.addresses.outbox_scanned.tell(OutboxScanned(heads)),
        Err(error) => log::warn!("{}: the scan of the outbox failed and will be repeated: {error}", super::NAME),
    }
}
