//! How far back claims look while somebody's transaction stays open, so that they do not walk over everything that was published since.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};
use std::time::Duration;

use tokio::time::Instant;
use uuid::Uuid;

use crate::stale_connections::monotonic_ms;

/// A claim of everything that takes longer walks over much that is published already: somebody's transaction is open.
const SLOW: Duration = Duration::from_millis(20);
/// Then only so much of the time goes into such claims: one part of this.
const SHARE: u32 = 20;
/// But retries and leases that ran out wait for no longer, whatever made the claim slow.
const SHORT_MAX: Duration = Duration::from_secs(5);
/// Twice as long after each further slow one in a row, up to this: then it was no hiccup.
const SHORT_LONGEST: Duration = Duration::from_secs(40);

/// For how long the short way is enough after a claim of everything that took this long, behind so many others that were slow.
fn short_after(time: Duration, slow_before: u32) -> Duration {
    let longest = SHORT_MAX.saturating_mul(1 << slow_before.min(8)).min(SHORT_LONGEST);
    if time > SLOW { time.saturating_mul(SHARE).min(longest) } else { Duration::ZERO }
}

/// How far back a claim looks.
///
/// While somebody's transaction stays open, PostgreSQL keeps what was published since in the index of what is due, and a claim from the
/// beginning walks over all of that. New rows are nearly always behind the last ones that left; only retries and leases that ran out are not.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Walk {
    /// From the first row that is due.
    Whole,
    /// From where earlier claims had come to a moment ago.
    Short,
}

/// When a claim is whole and when it is short.
#[derive(Default)]
pub(super) struct Walks {
    /// Until this moment of the process the short way is enough.
    short_until: AtomicU64,
    /// Claims of everything that were slow, one after the other.
    slow: AtomicU32,
}

impl Walks {
    pub(super) fn next(&self) -> Walk {
        if monotonic_ms() < self.short_until.load(Ordering::Relaxed) { Walk::Short } else { Walk::Whole }
    }

    pub(super) fn took(&self, walk: Walk, time: Duration) {
        if walk == Walk::Whole {
            let slow_before = self.slow.load(Ordering::Relaxed);
            self.slow.store(if time > SLOW { slow_before.saturating_add(1) } else { 0 }, Ordering::Relaxed);
            let rest = u64::try_from(short_after(time, slow_before).as_millis()).unwrap_or_default();
            self.short_until.store(monotonic_ms() + rest, Ordering::Relaxed);
        }
    }
}

/// A transaction that adds a row takes no longer, as a rule; nor do the clocks that ids are made by differ more.
const MOMENT: Duration = Duration::from_millis(500);
/// The clocks are read this often: what left since the last reading that is a moment old is walked over.
const STEP: Duration = Duration::from_millis(100);

/// The smallest id that was made this long before another one.
pub(super) fn shortly_before(id: Uuid) -> Uuid {
    Uuid::from_u128((id.as_u128() >> 80).saturating_sub(MOMENT.as_millis()) << 80)
}

/// The lanes' clocks as they were read during the last moment, and once before it. What was tagged after a reading has no smaller tag than they
/// had then.
#[derive(Clone, Debug, Default)]
pub(super) struct Clocks {
    readings: VecDeque<(Instant, Vec<(String, i64)>)>,
}

impl Clocks {
    pub(super) fn are_old(&self) -> bool {
        self.readings.back().is_none_or(|(at, _)| at.elapsed() >= STEP)
    }

    pub(super) fn read(&mut self, clocks: Vec<(String, i64)>) {
        self.readings.push_back((Instant::now(), clocks));
        while self.readings.get(1).is_some_and(|(at, _)| at.elapsed() >= MOMENT) {
            self.readings.pop_front();
        }
    }

    /// The tag from which on a short claim looks through this lane: the beginning while too little is known.
    pub(super) fn tag(&self, destination: &str) -> i64 {
        let old = self.readings.front().filter(|(at, _)| at.elapsed() >= MOMENT);
        old.and_then(|(_, clocks)| clocks.iter().find(|(name, _)| name == destination)).map_or(0, |(_, tag)| *tag)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn after_a_slow_claim_of_everything_the_next_are_short_for_a_while() {
        let walks = Walks::default();
        walks.took(Walk::Whole, SLOW);
        walks.took(Walk::Short, Duration::from_secs(600));
        assert_eq!(walks.next(), Walk::Whole);
        walks.took(Walk::Whole, Duration::from_secs(600));
        assert_eq!(walks.next(), Walk::Short);
        let times = [SLOW, 2 * SLOW, Duration::from_secs(600)].map(|time| short_after(time, 0));
        assert_eq!(times, [Duration::ZERO, 40 * SLOW, SHORT_MAX]);
        assert_eq!([1, 2, 3, 100].map(|slow| short_after(Duration::from_secs(600), slow).as_secs()), [10, 20, 40, 40]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_lane_is_looked_through_from_where_its_clock_was_a_moment_ago() {
        let mut clocks = Clocks::default();
        let mut seen = Vec::new();
        for tag in [7, 8, 9] {
            assert!(clocks.are_old());
            clocks.read(vec![("judge:default".to_owned(), tag)]);
            assert!(!clocks.are_old());
            seen.push(clocks.tag("judge:default"));
            tokio::time::advance(MOMENT).await;
        }
        assert_eq!((seen, clocks.tag("judge:new")), (vec![0, 7, 8], 0));
    }

    #[test]
    fn events_are_looked_for_from_a_little_before_the_last_one() {
        let id = Uuid::from_u128((1_800_000_000_000 << 80) | 0x7000_8000_0000_0000_0001);
        assert_eq!(shortly_before(id), Uuid::from_u128(1_799_999_999_500 << 80));
        assert_eq!(shortly_before(Uuid::nil()), Uuid::nil());
    }
}
