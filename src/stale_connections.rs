//! The suspicion that connections lead to a server that takes no writes any more: after a failover the old ones stay open and
//! answer everything else. While it lasts, pools look at a connection before they hand it out.

use std::sync::LazyLock;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tokio::time::Instant;

/// Longer than any connection is in use at once, so that each is looked at once.
const LASTS: Duration = Duration::from_secs(60);

static BEGIN: LazyLock<Instant> = LazyLock::new(Instant::now);

/// A moment of this process, milliseconds since its beginning; a connection remembers when it was made.
pub fn monotonic_ms() -> u64 {
    u64::try_from(BEGIN.elapsed().as_millis()).unwrap_or(u64::MAX - 1)
}

/// One store's. All pools of a process share it: looking once too often costs a question.
#[derive(Debug)]
pub struct StaleConnectionCheck {
    /// A moment plus one; 0: never.
    noted_at: AtomicU64,
}

impl StaleConnectionCheck {
    /// None yet.
    pub const fn none() -> StaleConnectionCheck {
        StaleConnectionCheck { noted_at: AtomicU64::new(0) }
    }

    /// A server has refused a write because it takes none.
    pub fn note(&self) {
        self.noted_at.store(monotonic_ms() + 1, Ordering::Relaxed);
    }

    /// Must a connection that was made then be looked at before it is used? A newer one is not: where the name leads to is where
    /// it leads to, and asking for yet another one would only knock faster.
    pub fn reaches(&self, made_at: u64) -> bool {
        let noted_at = self.noted_at.load(Ordering::Relaxed);
        made_at < noted_at && BEGIN.elapsed() < Duration::from_millis(noted_at) + LASTS
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_reaches_what_was_made_before_it_was_noted() {
        let stale_connections = StaleConnectionCheck::none();
        assert!(!stale_connections.reaches(0));
        stale_connections.note();
        let noted_at = stale_connections.noted_at.load(Ordering::Relaxed);
        assert!(stale_connections.reaches(noted_at - 1));
        assert!(!stale_connections.reaches(noted_at));
    }
}
