//! When ResultApplier begins a transaction. It commits finishes in groups, because the fixed cost of a transaction
//! equals the cost of applying ten finishes. No guarantee depends on these pauses.
//!
//! A sender waits for its answer before it sends again. Without a pause, the senders therefore split into two halves
//! that take turns, and every transaction is half as large as it could be.

use std::time::Duration;

use tokio::sync::Notify;
use tokio::time::Instant;

/// The number of concurrent transactions.
const TRANSACTIONS_MAX: usize = 2;
/// A pass that has run for this long begins no further transaction.
const PASS_DURATION: Duration = Duration::from_secs(1);
/// With fewer senders than this, the applier never pauses. A process of heng-controller sends one callback at a time,
/// so a pause would slow it down.
const SENDERS_MIN: usize = 8;
/// The longest pause for senders to return.
const PAUSE_MAX: Duration = Duration::from_millis(20);
/// This many finishes end the pause that flow control allows. The judger sends up to twice as many concurrently.
const GATHERED_MAX: usize = 32;

/// A transaction that has ended.
pub(super) struct Ended {
    /// The number of senders that the transaction answered.
    pub(super) senders: usize,
    pub(super) took: Duration,
}

/// The pace of one pass.
pub(super) struct GroupCommit {
    /// So many finishes are worth a transaction at any time.
    enough: usize,
    /// The pause that flow control allows.
    gathering: Duration,
    until: Instant,
}

impl GroupCommit {
    /// `batch` is the most finishes in one transaction.
    pub(super) fn new(batch: usize, gathering: Duration) -> GroupCommit {
        GroupCommit { enough: batch / 2, gathering, until: Instant::now() + PASS_DURATION }
    }

    /// A second transaction may begin while one waits for the disk, but only for many finishes.
    pub(super) fn may_begin(&self, running: usize, waiting: usize) -> bool {
        let is_worth_it = running == 0 || waiting >= self.enough;
        is_worth_it && running < TRANSACTIONS_MAX && Instant::now() < self.until
    }

    /// Pauses until three quarters of all senders are waiting, or until enough are. The pause is no longer than the
    /// last transaction took, unless flow control allows that. The caller must notify `queued` whenever `waiting` grows.
    pub(super) async fn gather(&self, last: Ended, waiting: impl Fn() -> usize, queued: &Notify) {
        let senders = last.senders + waiting();
        // A pass has to end with an empty queue now and then, because only then are buffered finishes read.
        let may_gather = !self.gathering.is_zero() && Instant::now() + 2 * self.gathering < self.until;
        let (target, pause) = match senders {
            _ if may_gather => (GATHERED_MAX, self.gathering),
            ..SENDERS_MIN => return,
            _ => (senders * 3 / 4, last.took.min(PAUSE_MAX)),
        };
        let filled = async {
            while waiting() < target.min(self.enough) {
                queued.notified().await;
            }
        };
        tokio::time::timeout(pause, filled).await.unwrap_or_default();
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use tokio::time::sleep;

    use super::*;

    /// The pause in ms, while one more finish comes every millisecond until there are `most`.
    async fn pause(answered: usize, waiting: usize, most: usize, took_ms: u64) -> u128 {
        pause_of(GroupCommit::new(200, Duration::ZERO), answered, waiting, most, took_ms).await
    }

    async fn pause_of(pace: GroupCommit, answered: usize, waiting: usize, most: usize, took_ms: u64) -> u128 {
        let waiting = Cell::new(waiting);
        let queued = Notify::new();
        let began = Instant::now();
        let send = async {
            while waiting.get() < most {
                sleep(Duration::from_millis(1)).await;
                waiting.set(waiting.get() + 1);
                queued.notify_one();
            }
            std::future::pending().await
        };
        let last = Ended { senders: answered, took: Duration::from_millis(took_ms) };
        tokio::select! {
            () = pace.gather(last, || waiting.get(), &queued) => began.elapsed().as_millis(),
            () = send => unreachable!(),
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_few_senders_never_wait() {
        assert_eq!(pause(1, 0, 1, 8).await, 0);
        assert_eq!(pause(6, 1, 7, 8).await, 0);
    }

    #[tokio::test(start_paused = true)]
    async fn the_pause_ends_when_most_senders_are_back_or_enough_wait() {
        assert_eq!(pause(12, 8, 20, 50).await, 7);
        assert_eq!(pause(200, 97, 300, 50).await, 3);
    }

    #[tokio::test(start_paused = true)]
    async fn flow_control_s_pause_ends_with_many_finishes_and_never_ends_a_pass() {
        let pace = || GroupCommit::new(200, Duration::from_millis(100));
        assert_eq!(pause_of(pace(), 1, 0, 10, 2).await, 100);
        assert_eq!(pause_of(pace(), 1, 0, 64, 2).await, 32);
        let ending = pace();
        sleep(Duration::from_millis(900)).await;
        assert_eq!(pause_of(ending, 1, 0, 10, 2).await, 0);
    }

    #[tokio::test(start_paused = true)]
    async fn senders_that_do_not_return_delay_the_others_by_one_transaction_at_most() {
        assert_eq!(pause(12, 8, 8, 4).await, 4);
        assert_eq!(pause(12, 8, 8, 3_000).await, 20);
    }
}
