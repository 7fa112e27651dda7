//! The search for outbox rows whose destination does not exist.

use super::Engine;
use crate::store::{StoreResult, quarantine};
use crate::telemetry::METRICS;

/// Quarantines and reports them.
pub(super) async fn quarantine_unknown(engine: &Engine) -> StoreResult<()> {
    for (event_id, reason) in quarantine::sweep(&engine.pool).await? {
        METRICS.outbox_quarantined_total.inc();
        log::error!("outbox event {event_id} is quarantined: {reason}");
    }
    Ok(())
}
