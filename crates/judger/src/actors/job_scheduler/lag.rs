//! Tells whether the judger's thread has more work than it can do.
//!
//! While it does, a window like those in `scheduling::link` shrinks, and the jobs that don't fit wait without a slot.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

/// The thread lags if a task waits longer for it.
const LAG_MAX: Duration = Duration::from_millis(100);

#[derive(Default)]
pub struct Lag(Arc<AtomicBool>);

impl Lag {
    /// The backlog is among the tasks of the HTTP connections, which an actor overtakes. So this queues behind them.
    pub fn measure(&self) {
        let is_lagging = Arc::clone(&self.0);
        let queued_at = Instant::now();
        #[expect(clippy::disallowed_methods, reason = "it cannot panic, and ends at once")]
        tokio::spawn(async move { is_lagging.store(queued_at.elapsed() > LAG_MAX, Ordering::Relaxed) });
    }

    pub fn is_lagging(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }
}
