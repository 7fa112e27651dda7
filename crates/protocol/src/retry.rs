//! How long to wait after a failure: doubling, capped, with full jitter.
//!
//! Neither clock nor randomness: the random number comes in, the wait goes out.

use std::time::Duration;

use crate::flow::deferral::Missing;

/// Where a retry waits in its lane.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RetryPlace {
    /// At the submission's previous position.
    Kept,
    /// At the end of its user's queue, like a new submission.
    New,
    /// Behind all first attempts, also those that arrive later.
    Behind,
    /// Outside its user's queue until this is repaired, and then at its previous position.
    Deferred(Missing),
}

/// When a submission is due again, and where it waits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Retry {
    /// From now.
    pub delay: Duration,
    /// In its lane.
    pub place: RetryPlace,
}

impl Retry {
    /// Due after `delay`, at its previous position.
    pub const fn after(delay: Duration) -> Retry {
        Retry { delay, place: RetryPlace::Kept }
    }
}

/// Waits that double with each failure in a row.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Backoff {
    /// The longest wait after the first failure.
    pub base: Duration,
    /// No wait is longer.
    pub max: Duration,
}

/// The retries of a submission are spread over this before it is parked: time for an operator to repair the cause.
const SPREAD: Duration = Duration::from_secs(600);

impl Backoff {
    /// The same, with no wait longer than `max`.
    pub fn capped(self, max: Duration) -> Backoff {
        Backoff { max: self.max.min(max), ..self }
    }

    /// The retry after this many failed attempts. The first is quick and keeps its place; later ones wait behind first attempts.
    pub fn retry(&self, failures: u32, random: f64) -> Retry {
        Retry {
            delay: self.delay(failures.max(1), random),
            place: if failures > 1 { RetryPlace::Behind } else { RetryPlace::Kept },
        }
    }

    /// The same for attempts that count against a budget of `attempts_max`: the later waits add up to ten minutes, as far as `max` allows.
    pub fn counted_retry(&self, used: u32, attempts_max: u32, random: f64) -> Retry {
        let retry = self.retry(used, random);
        let share = if used > 1 { SPREAD / attempts_max.saturating_sub(2).max(1) } else { Duration::ZERO };
        Retry { delay: retry.delay.saturating_add(share).min(self.max), ..retry }
    }

    /// The longest wait after this many failures in a row; none after no failure.
    pub fn ceiling(&self, failures: u32) -> Duration {
        let Some(doublings) = failures.checked_sub(1) else {
            return Duration::ZERO;
        };
        let factor = 2_u32.checked_pow(doublings);
        factor.and_then(|factor| self.base.checked_mul(factor)).map_or(self.max, |ceiling| ceiling.min(self.max))
    }

    /// A wait between zero and the ceiling. `random` is uniform in [0, 1); other values are clamped.
    pub fn delay(&self, failures: u32, random: f64) -> Duration {
        let share = if random.is_finite() { random.clamp(0.0, 1.0) } else { 1.0 };
        let ceiling = self.ceiling(failures);
        Duration::try_from_secs_f64(ceiling.as_secs_f64() * share).map_or(ceiling, |delay| delay.min(ceiling))
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const BACKOFF: Backoff = Backoff { base: Duration::from_millis(200), max: Duration::from_secs(60) };

    #[test]
    fn ceilings_double_up_to_the_cap() {
        let ceilings: Vec<u128> = (0..12).map(|failures| BACKOFF.ceiling(failures).as_millis()).collect();
        assert_eq!(ceilings, [0, 200, 400, 800, 1_600, 3_200, 6_400, 12_800, 25_600, 51_200, 60_000, 60_000]);
    }

    #[test]
    fn the_first_retry_is_quick_and_the_later_ones_take_ten_minutes_behind_others() {
        let backoff = Backoff { base: Duration::from_secs(2), max: Duration::from_secs(300) };
        for attempts_max in [4, 5, 12] {
            assert_eq!(backoff.counted_retry(1, attempts_max, 1.0), Retry::after(backoff.base));
            let later: Vec<Retry> =
                (2..attempts_max).map(|used| backoff.counted_retry(used, attempts_max, 0.0)).collect();
            assert!(later.iter().all(|retry| retry.place == RetryPlace::Behind && retry.delay <= backoff.max));
            assert_eq!(later.iter().map(|retry| retry.delay).sum::<Duration>(), SPREAD);
        }
    }

    #[test]
    fn no_number_of_failures_overflows() {
        for failures in [31, 32, 33, 34, 63, 64, 65, 1_000_000, u32::MAX] {
            assert_eq!(BACKOFF.ceiling(failures), BACKOFF.max);
            assert_eq!(BACKOFF.delay(failures, 0.5), Duration::from_secs(30));
        }
        let endless = Backoff { base: Duration::MAX, max: Duration::MAX };
        assert_eq!(endless.ceiling(u32::MAX), Duration::MAX);
        assert!(endless.delay(2, 0.999_999) > Duration::MAX / 2);
        assert_eq!(endless.delay(2, 1.0), Duration::MAX);
        let patient = Backoff { base: Duration::from_nanos(1), max: Duration::MAX };
        assert_eq!(patient.ceiling(32), Duration::from_nanos(1 << 31));
    }

    #[test]
    fn a_cap_below_the_base_holds_from_the_first_failure() {
        let backoff = Backoff { base: Duration::from_secs(5), max: Duration::from_secs(1) };
        assert_eq!(backoff.ceiling(1), Duration::from_secs(1));
    }

    #[test]
    fn jitter_covers_the_whole_range() {
        assert_eq!(BACKOFF.delay(1, 0.0), Duration::ZERO);
        assert_eq!(BACKOFF.delay(3, 0.25), Duration::from_millis(200));
        assert_eq!(BACKOFF.delay(0, 0.9), Duration::ZERO);
        for outside in [-1.0, 2.0, f64::NAN, f64::INFINITY, f64::NEG_INFINITY] {
            assert!(BACKOFF.delay(4, outside) <= BACKOFF.ceiling(4));
        }
    }

    proptest! {
        #[test]
        fn delays_never_exceed_their_ceiling(base in any::<Duration>(), max in any::<Duration>(), failures: u32, random in 0.0..1.0) {
            let backoff = Backoff { base, max };
            prop_assert!(backoff.ceiling(failures) <= max);
            prop_assert!(backoff.delay(failures, random) <= backoff.ceiling(failures));
            prop_assert!(backoff.ceiling(failures) <= backoff.ceiling(failures.saturating_add(1)));
        }
    }
}
