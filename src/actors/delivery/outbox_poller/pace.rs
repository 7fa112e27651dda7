//! When OutboxPoller makes its next pass. These pauses save the stores work; no guarantee depends on them.

use std::time::Duration;

use judge_relay_store::delivery::outbox::Lines;
use judge_relay_supervision::Progress;
use tokio::time::Instant;

/// The longest wait between two polls. Rows that wake no poller, such as those of `enqueue()`, must leave within a
/// second.
pub(super) const POLL_INTERVAL_MAX: Duration = Duration::from_millis(700);
/// The longest pause that lets rows accumulate after a small batch.
const GATHER_MAX: Duration = Duration::from_millis(50);
/// The shortest pause when rows wait but none can be claimed.
const BLOCKED_PAUSE_MIN: Duration = Duration::from_millis(10);
/// The pause after a batch of which nothing was published, for example because its stream is missing.
const NOTHING_PUBLISHED_PAUSE: Duration = Duration::from_millis(250);

/// What a claim has got, and what it has left.
#[derive(Clone, Copy, Debug)]
pub(super) struct Claimed {
    rows: usize,
    /// Nothing waits any more.
    is_drained: bool,
    /// Further rows may be due.
    has_more: bool,
}

impl Claimed {
    pub(super) fn of(rows: usize, batch: usize, lines: &Lines) -> Claimed {
        Claimed { rows, is_drained: lines.is_empty(), has_more: rows >= batch || lines.is_scanning() }
    }
}

/// Chooses the pause after a claim. `took` is the time for claiming and publishing.
pub(super) fn after_batch(claimed: Claimed, published: usize, took: Duration) -> Progress {
    match claimed {
        Claimed { rows: 1.., .. } if published == 0 => Progress::Little(NOTHING_PUBLISHED_PAUSE),
        Claimed { has_more: true, .. } => Progress::More,
        Claimed { rows: 0, .. } => Progress::Done,
        // Nothing else waits, so a pause would only delay the next row.
        Claimed { rows: 1, is_drained: true, .. } => Progress::Idle,
        // A small batch costs the stores nearly as much as a large one.
        Claimed { .. } => Progress::Little(took.min(GATHER_MAX)),
    }
}

/// Delays the next pass while rows wait but none can be claimed, or while the actors gather work. Every acknowledgement
/// wakes the poller, and one pass is enough for many.
#[derive(Default)]
pub(super) struct Throttle {
    not_before: Option<Instant>,
}

impl Throttle {
    /// Waits until a pass may begin, and returns that time.
    pub(super) async fn wait(&mut self) -> Instant {
        if let Some(instant) = self.not_before.take().filter(|instant| Instant::now() < *instant) {
            tokio::time::sleep_until(instant).await;
        }
        Instant::now()
    }

    /// Records how a pass has ended.
    pub(super) fn record(&mut self, progress: Progress, began: Instant, gathering: Duration) {
        // A pass is slow if thousands of rows are not due. The pause grows with it, to limit the load on PostgreSQL.
        let pause = (3 * began.elapsed()).clamp(BLOCKED_PAUSE_MIN, POLL_INTERVAL_MAX);
        self.not_before = match progress {
            Progress::More => None,
            Progress::Done => Some(Instant::now() + pause.max(gathering)),
            Progress::Little(_) | Progress::Rest(_) | Progress::Idle => Some(began + gathering),
        };
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pause_after_a_batch() {
        for (rows, is_drained, has_more, published, expected) in [
            (200, false, true, 200, Progress::More),
            (0, false, true, 0, Progress::More),
            (200, false, true, 0, Progress::Little(NOTHING_PUBLISHED_PAUSE)),
            (0, false, false, 0, Progress::Done),
            (1, true, false, 1, Progress::Idle),
            (1, false, false, 1, Progress::Little(GATHER_MAX)),
        ] {
            let claimed = Claimed { rows, is_drained, has_more };
            assert_eq!(after_batch(claimed, published, Duration::from_secs(1)), expected, "{claimed:?}");
        }
    }
}
