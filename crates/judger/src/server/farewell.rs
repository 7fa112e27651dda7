//! A judger beside others drains for a few seconds at least, so that every replica hears of it. Otherwise the service
//! would take its exit for a failure: it would change judgers seconds later, and report a lost standby.

use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use tokio::time::Instant;

/// A service that has not polled for this long is not waited for.
const POLLED_WITHIN: Duration = Duration::from_secs(5);
/// Two polls of a replica that waits for a dead address.
const DRAIN_MIN: Duration = Duration::from_secs(3);

#[derive(Default)]
pub struct Farewell {
    /// The last poll of a service that hears several judgers.
    polled_at: Mutex<Option<Instant>>,
}

impl Farewell {
    pub(super) fn note_poll(&self) {
        *self.polled_at.lock().unwrap_or_else(PoisonError::into_inner) = Some(Instant::now());
    }

    /// The earliest end of a drain that begins now.
    pub fn earliest_exit(&self) -> Instant {
        let polled_at = *self.polled_at.lock().unwrap_or_else(PoisonError::into_inner);
        let is_awaited = polled_at.is_some_and(|at| at.elapsed() < POLLED_WITHIN);
        Instant::now() + if is_awaited { DRAIN_MIN } else { Duration::ZERO }
    }
}
