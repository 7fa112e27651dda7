//! How many requests an endpoint gets at once, and how quickly they follow each other.
//!
//! A receiver keeps working on requests that have timed out, so a limit that only reacts to timeouts has much work done twice. The
//! limit therefore starts low, and grows only while even a receiver with a single worker would answer in time.
//!
//! A rate limiter counts requests per second, so even one at a time can be too many. Its rejections therefore add a *gap*
//! between the starts of requests, which each success narrows again.

use std::time::Duration;

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};

use super::delivery::DeliveryOutcome;

const START: u32 = 4;
/// The limit does not grow for this long after it was lowered. Otherwise each success would cause the next 429.
const HOLD: Duration = Duration::from_secs(5);
/// The gap after the first rejection. Once it has shrunk to half of this, it's dropped.
const GAP_START: Duration = Duration::from_millis(20);
const GAP_MAX: Duration = Duration::from_secs(5);
/// With these factors, a rate limiter rejects about one request in 14.
const GAP_GROWTH: f64 = 1.5;
const GAP_DECAY: f64 = 0.97;
/// The longest wait for a rate limiter that keeps rejecting requests.
const THROTTLED_WAIT_MAX: Duration = Duration::from_secs(30);

/// The adaptive limit of one endpoint.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Pace {
    limit: u32,
    held_until: Option<DateTime<Utc>>,
    gap: Duration,
    /// No request starts before this time.
    next_start_at: Option<DateTime<Utc>>,
    /// The time of the first rejection since the last success.
    throttled_since: Option<DateTime<Utc>>,
}

/// A finished request.
#[derive(Clone, Copy, Debug)]
pub struct PaceSample {
    /// How it ended.
    pub outcome: DeliveryOutcome,
    /// How long it took.
    pub duration: Duration,
    /// The endpoint's requests in flight when it began, itself included.
    pub in_flight: u32,
    /// Its event had failed before.
    pub is_retry: bool,
}

impl Default for Pace {
    fn default() -> Pace {
        Pace { limit: START, held_until: None, gap: Duration::ZERO, next_start_at: None, throttled_since: None }
    }
}

impl Pace {
    /// Lowers the limit to `max` if it is higher, and returns it.
    pub fn limit_within(&mut self, max: u32) -> u32 {
        self.limit = self.limit.min(max).max(1);
        self.limit
    }

    /// The most requests that may be in flight after starting new ones now.
    pub fn concurrency(&mut self, max: u32, in_flight: u32) -> u32 {
        let limit = self.limit_within(max);
        if self.gap.is_zero() { limit } else { limit.min(in_flight + 1) }
    }

    /// When the next request may start, unless it may start now.
    pub fn wait_until(&self, now: DateTime<Utc>) -> Option<DateTime<Utc>> {
        self.next_start_at.filter(|at| *at > now)
    }

    /// When the gap after a request that begins now would end, if there is a gap.
    pub fn gap_end(&self, now: DateTime<Utc>) -> Option<DateTime<Utc>> {
        (!self.gap.is_zero()).then(|| now + self.gap)
    }

    /// Call it when a request for a pending delivery begins.
    pub fn start(&mut self, now: DateTime<Utc>) {
        self.next_start_at = self.gap_end(now);
    }

    /// Takes in a request, which had `timeout` to finish.
    pub fn record(&mut self, sample: PaceSample, timeout: Duration, now: DateTime<Utc>) {
        self.adapt_gap(sample, now);
        let is_overloaded = match sample.outcome {
            DeliveryOutcome::Answered(200..=299, _) => {
                // With one worker, the time of an answer is proportional to the requests in flight.
                let has_room = sample.duration * (self.limit + 1) <= timeout * sample.in_flight * 3 / 4;
                self.limit += u32::from(has_room && self.held_until.is_none_or(|until| until <= now));
                false
            }
            DeliveryOutcome::Answered(429, _) => true,
            // One event on which the receiver always hangs must not slow down the others.
            DeliveryOutcome::Answered(504, _) | DeliveryOutcome::NoAnswer => sample.in_flight > 1 && !sample.is_retry,
            DeliveryOutcome::Answered(..) | DeliveryOutcome::NotSent => false,
        };
        if is_overloaded {
            // Half of what was too much, not of the limit: the other failures of the same burst then do not halve it again.
            self.limit_within(sample.in_flight.div_ceil(2));
            self.held_until = Some(now + HOLD);
        }
    }

    fn adapt_gap(&mut self, sample: PaceSample, now: DateTime<Utc>) {
        match sample.outcome {
            DeliveryOutcome::Answered(200..=299, _) => {
                self.throttled_since = None;
                let narrower = self.gap.mul_f64(GAP_DECAY);
                self.gap = if narrower < GAP_START / 2 { Duration::ZERO } else { narrower };
            }
            // nginx's rate limiter responds with a 503 by default.
            DeliveryOutcome::Answered(429 | 503, _) => {
                // The gap grows once for a run of rejections, and not for an event that may always be rejected.
                if !sample.is_retry && self.throttled_since.is_none() {
                    self.gap = self.gap.mul_f64(GAP_GROWTH).clamp(GAP_START, GAP_MAX);
                }
                let since = *self.throttled_since.get_or_insert(now);
                // A limiter with a long window rejects everything until that ends.
                let throttled_for = (now - since).to_std().unwrap_or_default();
                self.next_start_at = Some(now + self.gap.max(throttled_for / 2).min(THROTTLED_WAIT_MAX));
            }
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TIMEOUT: Duration = Duration::from_secs(15);
    const SUCCESS: DeliveryOutcome = DeliveryOutcome::Answered(200, None);

    /// Sends 200 events to a receiver that also finishes the requests that have timed out. Returns the final limit, and the
    /// number of the last request that timed out.
    fn send_to(workers: usize, work_ms: u64, mut pace: Pace) -> (u32, Option<u32>) {
        let (mut now, mut last_timeout) = (Duration::ZERO, None);
        let (mut free_at, mut running) = (vec![Duration::ZERO; workers], Vec::new());
        for number in 1..=200 {
            while running.len() < pace.limit_within(16) as usize {
                free_at.sort();
                free_at[0] = free_at[0].max(now) + Duration::from_millis(work_ms);
                running.push((free_at[0].min(now + TIMEOUT), now, running.len() as u32 + 1));
            }
            running.sort();
            let (end, began, in_flight) = running.remove(0);
            now = end;
            let outcome = if end - began < TIMEOUT { SUCCESS } else { DeliveryOutcome::NoAnswer };
            last_timeout = last_timeout.max((outcome != SUCCESS).then_some(number));
            let sample = PaceSample { outcome, duration: end - began, in_flight, is_retry: false };
            pace.record(sample, TIMEOUT, DateTime::UNIX_EPOCH + now);
        }
        (pace.limit_within(16), last_timeout)
    }

    #[test]
    fn a_receiver_gets_as_many_requests_as_it_can_answer_in_time() {
        for (workers, work_ms, limit) in [(1, 50, 16), (1, 1_200, 9), (1, 3_000, 4), (16, 7_000, 16)] {
            assert_eq!(send_to(workers, work_ms, Pace::default()), (limit, None), "{workers} workers, {work_ms} ms");
        }
    }

    #[test]
    fn timeouts_end_when_a_receiver_has_become_slow() {
        for work_ms in [1_200, 3_000, 10_000] {
            let (_, last_timeout) = send_to(1, work_ms, Pace { limit: 16, ..Pace::default() });
            // The slowest one needs 30 further requests to work off the first 16.
            assert!(last_timeout.is_some_and(|number| number <= 16 + 30), "{work_ms} ms: {last_timeout:?}");
        }
    }

    /// Sends new events for an hour to a limiter that admits `admitted` requests in each window. Returns how many
    /// it accepted and rejected.
    fn send_through_limiter(admitted: u32, window_ms: i64) -> (u32, u32) {
        let mut pace = Pace::default();
        let mut now = DateTime::UNIX_EPOCH;
        let mut window = (now, 0);
        let (mut accepted, mut rejected) = (0, 0);
        while now.timestamp() < 3_600 {
            pace.start(now);
            if (now - window.0).num_milliseconds() >= window_ms {
                window = (now, 0);
            }
            window.1 += 1;
            let is_admitted = window.1 <= admitted;
            accepted += u32::from(is_admitted);
            rejected += u32::from(!is_admitted);
            let outcome = if is_admitted { SUCCESS } else { DeliveryOutcome::Answered(429, None) };
            let duration = Duration::from_millis(5);
            now += duration;
            pace.record(PaceSample { outcome, duration, in_flight: 1, is_retry: false }, TIMEOUT, now);
            now = pace.wait_until(now).unwrap_or(now);
        }
        (accepted, rejected)
    }

    #[test]
    fn most_of_a_rate_limit_is_used_and_few_requests_are_rejected() {
        for (admitted, window_ms) in [(1, 500), (10, 1_000), (1, 3_000), (60, 60_000), (1_000, 60_000)] {
            let (accepted, rejected) = send_through_limiter(admitted, window_ms);
            let possible = admitted * (3_600_000 / window_ms) as u32;
            let seen = format!("{admitted} in {window_ms} ms: {accepted} of {possible}, {rejected} rejected");
            assert!(accepted * 10 >= possible * 6 && rejected * 3 <= accepted, "{seen}");
        }
    }

    #[test]
    fn the_gap_ends_when_the_rate_limit_does() {
        let mut pace = Pace { limit: 16, gap: GAP_MAX, ..Pace::default() };
        assert_eq!(pace.concurrency(16, 2), 3);
        let success = PaceSample { outcome: SUCCESS, duration: Duration::ZERO, in_flight: 1, is_retry: false };
        (0..210).for_each(|_| pace.record(success, TIMEOUT, DateTime::UNIX_EPOCH));
        pace.start(DateTime::UNIX_EPOCH);
        assert_eq!((pace.concurrency(16, 2), pace.wait_until(DateTime::UNIX_EPOCH)), (16, None));
    }

    #[test]
    fn a_burst_of_429s_halves_the_limit_once_and_an_event_that_hangs_does_not() {
        let mut pace = Pace { limit: 16, ..Pace::default() };
        let mut after = |outcome, in_flight, is_retry, seconds| {
            let now = DateTime::UNIX_EPOCH + Duration::from_secs(seconds);
            pace.record(PaceSample { outcome, duration: Duration::ZERO, in_flight, is_retry }, TIMEOUT, now);
            pace.limit
        };
        assert_eq!(after(DeliveryOutcome::NoAnswer, 1, false, 0), 16);
        assert_eq!(after(DeliveryOutcome::NoAnswer, 2, true, 0), 16);
        assert_eq!(after(DeliveryOutcome::Answered(500, None), 2, false, 0), 16);
        assert_eq!([15, 16].map(|in_flight| after(DeliveryOutcome::Answered(429, None), in_flight, false, 0)), [8, 8]);
        assert_eq!([4, 5].map(|seconds| after(SUCCESS, 8, false, seconds)), [8, 9]);
    }
}
