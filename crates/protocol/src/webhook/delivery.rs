//! What follows from the answer to a webhook request: is the event at fault, or the endpoint?
//!
//! A failure counts against an event only if another event has succeeded since its first retry, and no other has failed since the
//! last success. When several events fail in a row, the endpoint is *down*: it gets one probe at a time, and no failure counts.
//! A rate limiter's rejection isn't a failure at first. It only slows down the endpoint's [pace](super::pace).

use std::time::Duration;

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};

use crate::retry::Backoff;

/// Bounds how long a repaired endpoint waits for its events.
const PROBE_INTERVAL_MAX: Duration = Duration::from_secs(30);
/// A longer `Retry-After` counts as this.
const RETRY_AFTER_MAX: Duration = Duration::from_secs(86_400);
/// One or two failures in a row are ordinary, and say nothing about the endpoint.
const FAILURES_MIN: u32 = 3;
/// After this many requests for one event, which take about five minutes, a rate limiter's rejection is a failure too.
const THROTTLED_REQUESTS_MAX: u32 = 15;
/// A 503 this soon after a success is taken for a rate limiter's rejection, because that's what nginx sends by default.
const THROTTLED_503_WITHIN: Duration = Duration::from_secs(60);
/// The longest wait between two requests for a parked delivery.
const PARKED_INTERVAL: Duration = Duration::from_secs(3_600);
/// How long the other parked deliveries wait after a rate limiter may have rejected one.
const PARKED_PAUSE_MIN: Duration = Duration::from_secs(5);

/// The settings of the retries.
#[derive(Clone, Copy, Debug)]
pub struct DeliveryRules {
    /// The most requests in flight for each endpoint, all replicas together.
    pub concurrency: usize,
    /// Counted failures after which an event is parked.
    pub attempts_max: u32,
    /// The wait before a retry.
    pub backoff: Backoff,
}

/// How a request ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum DeliveryOutcome {
    /// The status of the answer, and its `Retry-After`.
    Answered(u16, Option<Duration>),
    /// A timeout or a broken connection. The receiver may have the event.
    NoAnswer,
    /// No connection was made, so the event cannot be the cause.
    NotSent,
}

/// What is known about an endpoint. A success resets all but the first four fields.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default)]
pub struct EndpointHealth {
    /// All successes so far.
    pub successes: i64,
    /// The time of the last one.
    pub succeeded_at: Option<DateTime<Utc>>,
    /// Set by `Retry-After`.
    pub paused_until: Option<DateTime<Utc>>,
    /// No parked delivery is retried before this time.
    pub parked_paused_until: Option<DateTime<Utc>>,
    /// Failures that may be the endpoint's fault.
    pub failures: u32,
    /// The time of the first of them.
    pub failing_since: Option<DateTime<Utc>>,
    /// The position of the first event that has failed since the last success.
    pub first_failed: Option<i64>,
    /// Another event has failed too.
    pub several_fail: bool,
    /// The time of the next probe; set while the endpoint is down.
    pub probe_at: Option<DateTime<Utc>>,
    /// Failed probes.
    pub probes: u32,
    /// The last request made no connection.
    pub is_unreachable: bool,
}

/// What is known about one delivery.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Tries {
    /// Finished requests.
    pub requests: u32,
    /// Failures that count against the event.
    pub attempts_used: u32,
    /// [`EndpointHealth::successes`] when the last request began.
    pub successes_seen: Option<i64>,
}

/// The state of the endpoint when a request began.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct RequestStart {
    position: i64,
    successes: i64,
    is_probe: bool,
}

/// Which deliveries to send. Of the pending ones, only *heads* are ever sent: the first of each aggregate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HeadSelection {
    /// None before this time.
    Wait(DateTime<Utc>),
    /// Up to this many that are due: rejudges and repeats last, otherwise the oldest first.
    Due(usize),
    /// The first in that order, as a probe.
    Oldest,
    /// The newest of those with the fewest requests, as a probe; the oldest if there is none. Without this, an oldest event that the
    /// receiver always rejects would hide the endpoint's recovery.
    LeastTried {
        /// Only a delivery without any request qualifies.
        untried_only: bool,
    },
}

/// What becomes of a delivery.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DeliveryDecision {
    /// The receiver has it.
    Delivered,
    /// It keeps its state, and is due again at this time.
    Retry(DateTime<Utc>),
    /// The next event of its aggregate no longer waits for it. It is due again at this time.
    Park(DateTime<Utc>),
    /// It keeps its state, and the endpoint is disabled because it responded with a 410.
    Disable,
}

impl EndpointHealth {
    /// Forgets the failures.
    pub fn reset(&mut self) {
        let EndpointHealth { successes, succeeded_at, paused_until, parked_paused_until, .. } = *self;
        *self = EndpointHealth { successes, succeeded_at, paused_until, parked_paused_until, ..Self::default() };
    }

    /// Call it when a request for the event at this position begins.
    pub fn start(&self, position: i64) -> RequestStart {
        RequestStart { position, successes: self.successes, is_probe: self.probe_at.is_some() }
    }

    /// What to send now.
    pub fn select(&self, rules: &DeliveryRules, in_flight: usize, now: DateTime<Utc>) -> HeadSelection {
        if let Some(until) = self.paused_until.max(self.probe_at).filter(|until| *until > now) {
            return HeadSelection::Wait(until);
        }
        match self.probe_at {
            None => HeadSelection::Due(rules.concurrency.saturating_sub(in_flight)),
            Some(_) if in_flight > 0 => HeadSelection::Due(0),
            Some(_) if self.is_unreachable || self.probes % 3 != 2 => HeadSelection::Oldest,
            Some(_) => HeadSelection::LeastTried { untried_only: self.probes % 12 != 11 },
        }
    }

    /// Takes in the outcome of a request for a pending delivery. `random` is uniform in [0, 1).
    pub fn record(
        &mut self,
        rules: &DeliveryRules,
        tries: &mut Tries,
        start: RequestStart,
        outcome: DeliveryOutcome,
        now: DateTime<Utc>,
        random: f64,
    ) -> DeliveryDecision {
        let seen = tries.successes_seen.replace(start.successes);
        tries.requests += 1;
        if let Some(decision) = self.obey(outcome, now) {
            return decision;
        }
        let after = |backoff: Backoff, failures| now + backoff.delay(failures, 0.75 + random / 4.0);
        let probing = rules.backoff.capped(PROBE_INTERVAL_MAX);
        self.is_unreachable = outcome == DeliveryOutcome::NotSent;
        let is_throttled = match outcome {
            DeliveryOutcome::Answered(429, _) => true,
            DeliveryOutcome::Answered(503, _) => self.succeeded_at.is_some_and(|at| now < at + THROTTLED_503_WITHIN),
            _ => false,
        };
        if is_throttled && tries.requests <= THROTTLED_REQUESTS_MAX && self.probe_at.is_none() {
            return DeliveryDecision::Retry(after(probing, tries.requests));
        }

        self.several_fail |= *self.first_failed.get_or_insert(start.position) != start.position;
        // A success beside the first request is no evidence: it may have been the last one before an outage.
        let has_evidence = tries.requests > 2 && seen.is_some_and(|seen| seen < self.successes);
        let others_succeed = tries.attempts_used > 0 || has_evidence;
        let is_down = self.probe_at.is_some() || self.is_unreachable;
        if !others_succeed || self.several_fail || is_down {
            self.failures += 1;
            self.failing_since.get_or_insert(now);
            if is_down || (self.failures >= FAILURES_MIN && self.several_fail) {
                self.probes += u32::from(start.is_probe);
                self.probe_at = Some(after(probing, self.probes + 1));
                return DeliveryDecision::Retry(now);
            }
            return DeliveryDecision::Retry(after(probing, tries.requests));
        }
        // The two failures before the evidence count too.
        tries.attempts_used = tries.attempts_used.max(2) + 1;
        if tries.attempts_used >= rules.attempts_max {
            DeliveryDecision::Park(parked_until(now, random))
        } else {
            DeliveryDecision::Retry(after(rules.backoff, tries.attempts_used))
        }
    }

    /// Like [`EndpointHealth::record`], for a parked delivery. Its failure is expected, so it only affects parked
    /// deliveries. If the receiver is really overloaded or gone, the next pending delivery finds out.
    pub fn record_parked(
        &mut self,
        tries: &mut Tries,
        outcome: DeliveryOutcome,
        now: DateTime<Utc>,
        random: f64,
    ) -> DeliveryDecision {
        tries.requests += 1;
        match outcome {
            DeliveryOutcome::Answered(200..=299, _) => return self.succeed(now),
            // Otherwise the parked deliveries could use up a rate limit that the pending ones need.
            DeliveryOutcome::Answered(status @ (429 | 503), wait) => {
                let wait = wait.filter(|_| status == 429).unwrap_or_default();
                self.parked_paused_until = Some(now + wait.clamp(PARKED_PAUSE_MIN, PARKED_INTERVAL));
            }
            _ => {}
        }
        DeliveryDecision::Retry(parked_until(now, random))
    }

    fn succeed(&mut self, now: DateTime<Utc>) -> DeliveryDecision {
        self.successes += 1;
        self.succeeded_at = Some(now);
        self.reset();
        DeliveryDecision::Delivered
    }

    /// Does what the response itself asks for. Returns `None` if the request has to be retried.
    fn obey(&mut self, outcome: DeliveryOutcome, now: DateTime<Utc>) -> Option<DeliveryDecision> {
        match outcome {
            DeliveryOutcome::Answered(200..=299, _) => Some(self.succeed(now)),
            DeliveryOutcome::Answered(410, _) => Some(DeliveryDecision::Disable),
            DeliveryOutcome::Answered(_, Some(wait)) => {
                self.paused_until = self.paused_until.max(Some(now + wait.min(RETRY_AFTER_MAX)));
                None
            }
            _ => None,
        }
    }
}

fn parked_until(now: DateTime<Utc>, random: f64) -> DateTime<Utc> {
    now + PARKED_INTERVAL.mul_f64(0.75 + random / 4.0)
}

/// Reads `Retry-After`: seconds, or an HTTP date.
pub fn retry_after(header: &str, now: DateTime<Utc>) -> Option<Duration> {
    match header.trim().parse() {
        Ok(seconds) => Some(Duration::from_secs(seconds)),
        Err(_) => (DateTime::<Utc>::from(httpdate::parse_http_date(header).ok()?) - now).to_std().ok(),
    }
}
