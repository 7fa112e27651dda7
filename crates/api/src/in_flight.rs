//! Tracks the API and dashboard requests that are being handled, so that shutdown can wait for them.

use std::sync::Arc;
use std::time::Duration;

/// How often shutdown looks at the count.
const POLL: Duration = Duration::from_millis(10);

/// The requests in flight. Each holds a reference, which it also gives up if its client disconnects.
#[derive(Debug, Default)]
pub(super) struct InFlight(Arc<()>);

impl InFlight {
    /// Counts a request until the result is dropped.
    pub(super) fn enter(&self) -> Arc<()> {
        Arc::clone(&self.0)
    }

    /// Returns when no request is in flight.
    pub(super) async fn none(&self) {
        while Arc::strong_count(&self.0) > 1 {
            tokio::time::sleep(POLL).await;
        }
    }
}
