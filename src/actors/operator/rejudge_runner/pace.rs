//! When RejudgeRunner looks at a small batch again. Someone is probably waiting for it, and its verdicts can arrive at
//! any replica, so the runner polls quickly for a while. No guarantee depends on these pauses.

use std::time::Duration;

use judge_relay_store::operator::rejudge_batches::work::OpenBatch;

/// The most items of a small batch. Each poll reads all items that are in progress.
const SMALL_MAX: i32 = 100;
const PAUSE_MIN: Duration = Duration::from_millis(20);
const PAUSE_MAX: Duration = Duration::from_millis(250);
/// A batch that hasn't moved for this long is only looked at in the ordinary passes.
const POLLED_FOR: Duration = Duration::from_secs(10);

/// What a pass has seen of small running batches. The greatest value counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum SmallBatches {
    Absent,
    Waiting,
    Moved,
}

impl SmallBatches {
    pub(super) const fn of(batch: &OpenBatch, has_moved: bool) -> SmallBatches {
        match (batch.is_running && batch.item_count <= SMALL_MAX, has_moved) {
            (false, _) => SmallBatches::Absent,
            (true, false) => SmallBatches::Waiting,
            (true, true) => SmallBatches::Moved,
        }
    }
}

/// The pause before the next pass, if a small batch last moved this long ago.
pub(super) fn pause_for_small_batch(since_move: Duration) -> Option<Duration> {
    (since_move < POLLED_FOR).then(|| (since_move / 4).clamp(PAUSE_MIN, PAUSE_MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn polls_slow_down_and_then_end() {
        for (since_move, pause) in [(0, Some(20)), (400, Some(100)), (9_999, Some(250)), (10_000, None)] {
            assert_eq!(pause_for_small_batch(Duration::from_millis(since_move)), pause.map(Duration::from_millis));
        }
    }
}
