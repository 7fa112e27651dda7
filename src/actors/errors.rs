//! The errors that actors meet outside their passes, or in some passes only. Steward publishes them, so that the status
//! can say why a stage stalls.

use std::collections::HashMap;
use std::fmt::Display;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use judge_relay_base::visible::sanitised;
use judge_relay_store::delivery::instances::actors::ReportedErrors;
use tokio::time::Instant;

/// After a longer pause, an error begins a new series.
const PAUSE_MAX: Duration = Duration::from_secs(30);

/// The latest series of errors of each actor.
#[derive(Default)]
pub struct ActorErrors(Mutex<HashMap<&'static str, Series>>);

struct Series {
    last_text: String,
    first_at: Instant,
    last_at: Instant,
    longest_wait: Duration,
}

impl ActorErrors {
    fn all(&self) -> MutexGuard<'_, HashMap<&'static str, Series>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn note(&self, actor: &'static str, error: impl Display) {
        self.note_after_wait(actor, error, Duration::ZERO);
    }

    /// The same for an item that has already waited this long.
    pub(super) fn note_after_wait(&self, actor: &'static str, error: impl Display, wait: Duration) {
        self.add(actor, wait, |_| error.to_string());
    }

    /// Notes a timeout. An earlier error of the series says more, so its text stays.
    pub(super) fn note_timeout(&self, actor: &'static str, text: &str) {
        self.add(actor, Duration::ZERO, |earlier| earlier.map_or_else(|| text.to_owned(), str::to_owned));
    }

    fn add(&self, actor: &'static str, wait: Duration, text_after: impl FnOnce(Option<&str>) -> String) {
        let now = Instant::now();
        let mut all = self.all();
        let earlier = all.get(actor).filter(|series| now - series.last_at <= PAUSE_MAX);
        let first_at = earlier.map_or(now, |series| series.first_at);
        let last_text = text_after(earlier.map(|series| series.last_text.as_str()));
        let longest_wait = earlier.map_or(wait, |series| series.longest_wait.max(wait));
        all.insert(actor, Series { last_text, first_at, last_at: now, longest_wait });
    }

    pub(super) fn of(&self, actor: &str) -> Option<ReportedErrors> {
        self.all().get(actor).map(|series| ReportedErrors {
            text: sanitised(&series.last_text),
            first_ms_ago: series.first_at.elapsed().as_millis() as u64,
            last_ms_ago: series.last_at.elapsed().as_millis() as u64,
            longest_wait_ms: series.longest_wait.as_millis() as u64,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_pause_ends_a_series() {
        let errors = ActorErrors::default();
        for (pause_ms, wait_ms, first_ms_ago, longest_wait_ms) in
            [(0, 9, 0, 9), (30_000, 1, 30_000, 9), (30_001, 1, 0, 1)]
        {
            tokio::time::advance(Duration::from_millis(pause_ms)).await;
            errors.note_after_wait("a", pause_ms, Duration::from_millis(wait_ms));
            assert_eq!(
                errors.of("a"),
                Some(ReportedErrors { text: pause_ms.to_string(), first_ms_ago, last_ms_ago: 0, longest_wait_ms })
            );
        }
        errors.note_timeout("a", "too late");
        assert_eq!(errors.of("a").unwrap().text, "30001");
        assert_eq!(errors.of("b"), None);
    }
}
