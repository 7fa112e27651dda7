//! The pause in which actors gather work for one statement. Flow control sets it; no guarantee depends on it.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

#[derive(Default)]
pub struct Gathering {
    ms: AtomicU64,
}

impl Gathering {
    pub fn pause(&self) -> Duration {
        Duration::from_millis(self.ms.load(Ordering::Relaxed))
    }

    pub fn set(&self, pause: Duration) {
        self.ms.store(pause.as_millis() as u64, Ordering::Relaxed);
    }
}
