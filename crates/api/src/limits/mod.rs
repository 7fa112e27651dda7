//! Bounds on what one caller can use of a replica. `docs/reference/security.md` lists them.

pub(super) mod bodies;
pub mod connections;
pub(super) mod departures;
pub mod live;
pub mod open_files;
pub(super) mod party;
pub mod read_queue;
pub(super) mod uploads;

use std::sync::{Mutex, MutexGuard, PoisonError};

use judge_relay_base::telemetry::METRICS;

/// The state of each limit is consistent between statements, so a panic elsewhere does not invalidate it.
pub(super) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

pub(super) fn count_hit(limit: &str) {
    METRICS.http_limited_total.with_label_values(&[limit]).inc();
}
