//! Detects connections to a server that no longer accepts writes. After a failover, old connections stay open and still
//! answer reads. For a while after a refused write, pools therefore check a connection before they return it.

use std::sync::LazyLock;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tokio::time::Instant;

/// Longer than any single use of a connection, so that every connection is checked.
const LASTS: Duration = Duration::from_secs(60);

static BEGIN: LazyLock<Instant> = LazyLock::new(Instant::now);

/// Monotonic milliseconds since the first call. Connections record when they were opened.
pub fn monotonic_ms() -> u64 {
    u64::try_from(BEGIN.elapsed().as_millis()).unwrap_or(u64::MAX - 1)
}

/// The state for one store. All pools of a process share it; an unnecessary check costs only one query.
#[derive(Debug)]
pub struct StaleConnectionCheck {
    /// `monotonic_ms()` of the last refused write, plus one; 0: never.
    noted_at: AtomicU64,
}

impl StaleConnectionCheck {
    /// No write has been refused yet.
    pub const fn none() -> StaleConnectionCheck {
        StaleConnectionCheck { noted_at: AtomicU64::new(0) }
    }

    /// Records that a server refused a write because it is read-only.
    pub fn note(&self) {
        self.noted_at.store(monotonic_ms() + 1, Ordering::Relaxed);
    }

    /// Whether a connection opened at `made_at` needs a check before use. Newer connections do not: they already reach
    /// the server that the name resolves to, and replacing them would only cause a reconnect loop.
    pub fn reaches(&self, made_at: u64) -> bool {
        let noted_at = self.noted_at.load(Ordering::Relaxed);
        made_at < noted_at && BEGIN.elapsed() < Duration::from_millis(noted_at) + LASTS
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_connections_older_than_the_refusal_are_checked() {
        let stale_connections = StaleConnectionCheck::none();
        assert!(!stale_connections.reaches(0));
        stale_connections.note();
        let noted_at = stale_connections.noted_at.load(Ordering::Relaxed);
        assert!(stale_connections.reaches(noted_at - 1));
        assert!(!stale_connections.reaches(noted_at));
    }
}
