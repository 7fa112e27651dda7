//! The pauses and the log lines of a process that waits for a store.

use std::time::{Duration, Instant};

/// The first retry is immediate. After that, the pause doubles from the shortest to the longest.
const SHORTEST_PAUSE: Duration = Duration::from_millis(250);
const LONGEST_PAUSE: Duration = Duration::from_secs(2);
const REMIND_EVERY: Duration = Duration::from_secs(60);

/// The pauses between attempts to reach a store.
#[derive(Default)]
pub struct Retries {
    next_pause: Duration,
    logged: Option<(String, Instant)>,
}

impl Retries {
    /// Logs a failure when it changes, and once a minute.
    pub async fn wait(&mut self, failure: String) {
        if self.logged.as_ref().is_none_or(|(last, at)| *last != failure || at.elapsed() > REMIND_EVERY) {
            log::warn!("{failure}");
            self.logged = Some((failure, Instant::now()));
        }
        tokio::time::sleep(self.next_pause).await;
        self.next_pause = (self.next_pause * 2).clamp(SHORTEST_PAUSE, LONGEST_PAUSE);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn pauses_double_up_to_two_seconds() {
        let mut retries = Retries::default();
        for expected_ms in [0, 250, 500, 1_000, 2_000, 2_000] {
            let start = tokio::time::Instant::now();
            retries.wait("the store is down".to_owned()).await;
            assert_eq!(start.elapsed().as_millis(), expected_ms);
        }
    }
}
