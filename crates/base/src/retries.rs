//! The pauses and the log lines of a process that waits for a store.

use std::time::{Duration, Instant};

use judge_relay_protocol::retry::Backoff;

const RETRY: Backoff = Backoff { base: Duration::from_millis(250), max: Duration::from_secs(2) };
const REMIND_EVERY: Duration = Duration::from_secs(60);

/// The pauses between attempts to reach a store.
#[derive(Default)]
pub struct Retries {
    failures: u32,
    logged: Option<(String, Instant)>,
}

impl Retries {
    /// Logs a failure when it changes, and once a minute.
    pub async fn wait(&mut self, failure: String) {
        if self.logged.as_ref().is_none_or(|(last, at)| *last != failure || at.elapsed() > REMIND_EVERY) {
            log::warn!("{failure}");
            self.logged = Some((failure, Instant::now()));
        }
        tokio::time::sleep(RETRY.ceiling(self.failures)).await;
        self.failures = self.failures.saturating_add(1);
    }
}
