//! Waiting for a condition. Every wait has a deadline, and shows what it saw last when it fails.

use std::fmt::{Debug, Display};
use std::panic::Location;
use std::time::{Duration, Instant};

use super::engine::PATIENCE;

const PAUSE_MIN: Duration = Duration::from_millis(2);
const PAUSE_MAX: Duration = Duration::from_millis(200);

/// The deadline and the pauses of a polling loop.
pub struct Wait {
    began: Instant,
    place: &'static Location<'static>,
}

impl Wait {
    #[track_caller]
    pub fn new() -> Wait {
        Wait { began: Instant::now(), place: Location::caller() }
    }

    /// Pauses before the next look. After the deadline, it fails the test and shows `last_seen`.
    pub async fn pause(&self, last_seen: impl Display) {
        tokio::time::sleep(self.next_pause(&last_seen)).await;
    }

    /// The same outside a runtime.
    pub fn pause_thread(&self, last_seen: impl Display) {
        std::thread::sleep(self.next_pause(&last_seen));
    }

    /// The pauses grow, so that a long wait leaves the processor to the work that it waits for.
    fn next_pause(&self, last_seen: &dyn Display) -> Duration {
        let waited = self.began.elapsed();
        assert!(waited < PATIENCE, "{} waited {PATIENCE:?} in vain: {last_seen}", self.place);
        (waited / 8).clamp(PAUSE_MIN, PAUSE_MAX)
    }
}

/// Waits until `look` returns `expected`.
pub async fn until_equal<T: PartialEq<E> + Debug, E: Debug>(what: &str, expected: E, mut look: impl AsyncFnMut() -> T) {
    let wait = Wait::new();
    loop {
        let found = look().await;
        if found == expected {
            return;
        }
        wait.pause(format!("{what}: {found:?}, not {expected:?}")).await;
    }
}

/// Waits until the text that `look` returns contains `words`, and returns that text.
pub async fn until_contains(words: &str, mut look: impl AsyncFnMut() -> String) -> String {
    let wait = Wait::new();
    loop {
        let text = look().await;
        if text.contains(words) {
            return text;
        }
        wait.pause(format!("{words:?} is not in: {text}")).await;
    }
}

/// Waits until `attempt` succeeds, and returns its value.
pub async fn until_ok<T, E: Debug>(mut attempt: impl AsyncFnMut() -> Result<T, E>) -> T {
    let wait = Wait::new();
    loop {
        match attempt().await {
            Ok(value) => return value,
            Err(error) => wait.pause(format!("{error:?}")).await,
        }
    }
}

/// Waits outside a runtime until a condition holds.
#[track_caller]
pub fn eventually(what: &str, mut holds: impl FnMut() -> bool) {
    let wait = Wait::new();
    while !holds() {
        wait.pause_thread(format!("still not so: {what}"));
    }
}

#[test]
#[should_panic(expected = "in vain: 2 of 3 are judged")]
fn a_late_wait_shows_its_last_value() {
    let wait = Wait { began: Instant::now() - PATIENCE, ..Wait::new() };
    wait.pause_thread("2 of 3 are judged");
}
