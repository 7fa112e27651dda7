//! How many requests an endpoint gets at once.
//!
//! A receiver keeps working on requests that have timed out, so a limit that only reacts to timeouts has much work done twice. The
//! limit therefore starts low, and grows only while even a receiver with a single worker would answer in time.

use std::time::Duration;

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};

use super::delivery::DeliveryOutcome;

const START: u32 = 4;
/// The limit does not grow for this long after it was lowered. Otherwise each success would cause the next 429.
const HOLD: Duration = Duration::from_secs(5);

/// The adaptive limit of one endpoint.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Pace {
    limit: u32,
    held_until: Option<DateTime<Utc>>,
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
        Pace { limit: START, held_until: None }
    }
}

impl Pace {
    /// Lowers the limit to `max` if it is higher, and returns it.
    pub fn limit_within(&mut self, max: u32) -> u32 {
        self.limit = self.limit.min(max).max(1);
        self.limit
    }

    /// Takes in a request, which had `timeout` to finish.
    pub fn record(&mut self, sample: PaceSample, timeout: Duration, now: DateTime<Utc>) {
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
            let (_, last_timeout) = send_to(1, work_ms, Pace { limit: 16, held_until: None });
            // The slowest one needs 30 further requests to work off the first 16.
            assert!(last_timeout.is_some_and(|number| number <= 16 + 30), "{work_ms} ms: {last_timeout:?}");
        }
    }

    #[test]
    fn a_burst_of_429s_halves_the_limit_once_and_an_event_that_hangs_does_not() {
        let mut pace = Pace { limit: 16, held_until: None };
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
