//! Waits for a server, without blaming it for time in which the judger itself did not run.
//!
//! After a stall of the judger, a single timer would expire before the answers that have arrived meanwhile are read.
//! So each wait is a series of short timers, and a stall of any length uses up only one of them.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tokio::time::sleep;

const TIMERS: u32 = 10;

/// Counts the answers of one server, to any request.
#[derive(Default)]
pub struct Answers(AtomicU64);

impl Answers {
    pub fn count(&self) {
        self.0.fetch_add(1, Ordering::Relaxed);
    }

    /// Returns once the server has answered nothing for this long.
    pub async fn until_silent_for(&self, time: Duration) {
        let mut timers_left = TIMERS;
        while timers_left > 0 {
            let before = self.0.load(Ordering::Relaxed);
            sleep(time / TIMERS).await;
            timers_left = if self.0.load(Ordering::Relaxed) == before { timers_left - 1 } else { TIMERS };
        }
    }
}

pub async fn sleep_excluding_stalls(time: Duration) {
    for _ in 0..TIMERS {
        sleep(time / TIMERS).await;
    }
}

/// `None` if the time is over first.
pub async fn timeout_excluding_stalls<T>(limit: Duration, future: impl Future<Output = T>) -> Option<T> {
    tokio::select! {
        biased;
        output = future => Some(output),
        () = sleep_excluding_stalls(limit) => None,
    }
}

#[cfg(test)]
mod tests {
    use std::future::pending;
    use std::pin::pin;

    use futures_util::FutureExt;

    use super::*;

    const LIMIT: Duration = Duration::from_millis(500);

    async fn outlasts_a_stall(wait: impl Future<Output = ()>) {
        let mut wait = pin!(wait);
        assert!(wait.as_mut().now_or_never().is_none());
        // The stall: nothing polls the wait.
        sleep(2 * LIMIT).await;
        assert!(wait.as_mut().now_or_never().is_none());
        wait.await;
    }

    #[tokio::test]
    async fn a_stall_is_no_silence() {
        let answers = Answers::default();
        tokio::join!(
            outlasts_a_stall(answers.until_silent_for(LIMIT)),
            outlasts_a_stall(timeout_excluding_stalls(LIMIT, pending::<()>()).map(drop))
        );
    }
}
