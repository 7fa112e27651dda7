//! The search for outbox rows that no claim would find.

use judge_relay_base::telemetry::METRICS;
use judge_relay_protocol::Destination;
use judge_relay_store::StoreResult;
use judge_relay_store::delivery::outbox::Scan;
use judge_relay_store::events::quarantine::{self, Swept};

use crate::actors::{Engine, OutboxScanned};

/// Quarantines and reports the rows whose destination does not exist.
pub(super) async fn quarantine_unknown(engine: &Engine) -> StoreResult<()> {
    for Swept { event_id, submission_id, reason } in quarantine::sweep(&engine.pool).await? {
        METRICS.outbox_quarantined_total.inc();
        log::error!(submission_id:%, event_id:%; "outbox event {event_id} is quarantined: {reason}");
    }
    Ok(())
}

/// Reads the next page of an endless scan for OutboxPoller, which reads only changes. A crash or failover of PostgreSQL
/// can undo a mark or repeat transaction ids, and neither shows as a change. A page can be slow beside an open
/// transaction, so the poller does not read it itself.
pub(super) async fn rescan(engine: &Engine, lanes: &[Destination], kept: &mut Scan) {
    // Taken out, so that the scan begins anew after a page that outlasts the pass.
    let mut scan = std::mem::take(kept);
    for destination in lanes.iter().chain([&Destination::EVENTS]) {
        scan.include(destination);
    }
    let page = scan.next_page(&engine.pool, engine.config.pace.batch).await;
    *kept = scan;
    match page {
        Ok(rows) => engine.addresses.outbox_scanned.tell(OutboxScanned(rows)),
        Err(error) => log::warn!("{}: the scan of the outbox failed and will be repeated: {error}", super::NAME),
    }
}
