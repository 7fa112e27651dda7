//! What this process remembers of PostgreSQL's contents, in case PostgreSQL forgets them. It outlives restarts of actors.

use std::collections::VecDeque;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use judge_relay_protocol::SubmissionId;
use judge_relay_protocol::position::Watermark;
use judge_relay_store::recovery::data_losses::MissingSubmission;
use judge_relay_store::recovery::lost_results::Confirmed;
use tokio::time::Instant;
use uuid::Uuid;

/// Finishes are remembered this long. Only a later finish expires one, so they last through a long outage.
const REMEMBERED: Duration = Duration::from_secs(15 * 60);
/// And no more than these, which take 7 MiB. The same limit holds for unknown submissions.
const REMEMBERED_MAX: usize = 100_000;

/// The memory of one process.
#[derive(Debug, Default)]
pub struct Evidence(Mutex<Remembered>);

#[derive(Debug, Default)]
pub(super) struct Remembered {
    finishes: VecDeque<(Instant, Confirmed)>,
    /// Submissions that the database did not know, and that are not listed yet.
    pub(super) unknown: Vec<MissingSubmission>,
    /// The newest watermark that this process has seen in the database.
    pub(super) watermark: Option<Watermark>,
    /// The last acceptance of a server that this process has followed.
    pub(super) acceptance: Option<Uuid>,
}

impl Evidence {
    pub(super) fn lock(&self) -> MutexGuard<'_, Remembered> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Remembers a finish that was acknowledged to the controller.
    pub fn confirm(&self, finish: Confirmed) {
        let (now, finishes) = (Instant::now(), &mut self.lock().finishes);
        while finishes.len() >= REMEMBERED_MAX || finishes.front().is_some_and(|(at, _)| now - *at > REMEMBERED) {
            finishes.pop_front();
        }
        finishes.push_back((now, finish));
    }

    pub(super) fn has_finish_within(&self, time: Duration) -> bool {
        self.lock().finishes.back().is_some_and(|(at, _)| at.elapsed() < time)
    }

    /// The remembered finishes, oldest first.
    pub fn finishes(&self) -> Vec<Confirmed> {
        self.lock().finishes.iter().map(|(_, finish)| *finish).collect()
    }

    /// A `work_stream` or a `callback` has named a submission that the database does not know.
    pub fn note_unknown(&self, submission: SubmissionId, found_in: &str) {
        let unknown = &mut self.lock().unknown;
        // A run can expire before its stream entry is read, or before its finish arrives.
        if unknown.len() < REMEMBERED_MAX && !submission.is_run() {
            unknown.push(MissingSubmission::bare(submission.0, found_in));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_expired_run_is_no_loss() {
        let evidence = Evidence::default();
        for (id, noted) in [(SubmissionId::of_run(Uuid::now_v7()), 0), (SubmissionId(Uuid::now_v7()), 1)] {
            evidence.note_unknown(id, "callback");
            assert_eq!(evidence.lock().unknown.len(), noted);
        }
    }
}
