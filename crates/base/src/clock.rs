//! The process's wall clock, for display and for signing requests to the controller. Stored times come from the database.

use std::sync::atomic::{AtomicI64, Ordering};

use chrono::{DateTime, TimeDelta, Utc};

static OFFSET_MS: AtomicI64 = AtomicI64::new(0);

/// Now, on this machine's clock.
#[expect(clippy::disallowed_methods, reason = "the one place where the process's clock is read")]
pub fn now() -> DateTime<Utc> {
    let offset = TimeDelta::milliseconds(OFFSET_MS.load(Ordering::Relaxed));
    Utc::now().checked_add_signed(offset).unwrap_or_default()
}

/// Shifts the clock by a number of milliseconds, to test clock skew.
pub fn set_offset(milliseconds: i64) {
    OFFSET_MS.store(milliseconds, Ordering::Relaxed);
}
