//! The links that a job crosses between the service, a judger and its sandbox, and when one of them counts as failing.

use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};

use crate::flow::deferral::Missing;

/// The body of the service's 503 to a callback. Judgers recognise the service by it, so it must not change.
pub const NOT_STORED: &str = "not stored, send again";
/// The body of the service's 404 to a callback. It must not change either.
pub const NO_SUCH_CALLBACK: &str = "no such callback";
/// How the type of each error of the service's API begins.
pub const ERROR_TYPE_PREFIX: &str = "urn:judge-relay:";
/// The rest of that type if the stored copy of a problem's file is damaged.
pub const FILE_DAMAGED: &str = "file-damaged";
/// The judger's status for a job that must be sent again later, because it [cannot start](crate::flow::deferral).
pub const DEFERRED: u16 = 424;
/// So many attempts of a judging may fail on their way to the judger without spending its budget: five minutes or more.
/// The bound parks a job that a filter refuses for its content. Deferred attempts are not counted.
pub const FREE_ATTEMPTS: i64 = 100;
/// Failures count against a judger once they span this time.
const LASTING_AFTER: Duration = Duration::from_secs(8);

/// A step of a job that can fail on one judger and work on another, whatever the program does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Link {
    /// The service sends the job.
    Jobs,
    /// The judger fetches a file of an uploaded problem.
    Downloads,
    /// It stores that file.
    Disk,
    /// It copies a file to a go-judge.
    Sandbox,
    /// It delivers the result.
    Results,
    /// A link that only a newer version knows.
    #[serde(other)]
    Other,
}

/// The last failure of a step that is being repeated.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LinkFailure {
    pub link: Link,
    pub error: String,
    /// Whether the step has failed for long enough to count against the judger.
    pub is_lasting: bool,
}

/// A file that the judger keeps failing to get, whoever is at fault.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailingTransfer {
    pub missing: Missing,
    pub error: String,
    /// The time since its first failure.
    pub failing_ms: u64,
}

/// Why one try of a step has failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FailedTry {
    pub link: Link,
    pub error: String,
    /// The service itself has refused, so no other judger would do better.
    pub is_by_service: bool,
}

/// The consecutive failures of one step.
#[derive(Clone, Debug)]
pub struct FailedTries {
    last: FailedTry,
    first_at: Instant,
    /// The first failure since the service itself last refused.
    counted_since: Option<Instant>,
    pub last_at: Instant,
}

impl FailedTries {
    /// Adds a failure to the earlier ones.
    pub fn after(earlier: Option<&FailedTries>, last: FailedTry, now: Instant) -> FailedTries {
        let first_at = earlier.map_or(now, |earlier| earlier.first_at);
        let since = earlier.and_then(|earlier| earlier.counted_since).unwrap_or(now);
        FailedTries { counted_since: (!last.is_by_service).then_some(since), last, first_at, last_at: now }
    }

    /// For a last try that had been failing for this long when it was given up.
    pub fn lasting(self, time: Duration) -> FailedTries {
        let began = self.last_at.checked_sub(time).unwrap_or(self.last_at);
        FailedTries { counted_since: self.counted_since.map(|since| since.min(began)), ..self }
    }

    pub fn link(&self) -> Link {
        self.last.link
    }

    /// The time between the first and the last failure that count.
    pub fn span(&self) -> Duration {
        self.counted_since.map_or(Duration::ZERO, |since| self.last_at - since)
    }

    /// The step that has failed for longest.
    pub fn worst<'a>(all: impl IntoIterator<Item = &'a FailedTries>) -> Option<LinkFailure> {
        let worst = all.into_iter().max_by_key(|tries| tries.span())?;
        let is_lasting = worst.span() >= LASTING_AFTER;
        Some(LinkFailure { link: worst.link(), error: worst.error(), is_lasting })
    }

    /// These failures as those of the transfer with this name.
    pub fn of_transfer(&self, name: &str, now: Instant) -> FailingTransfer {
        let failing_ms = (now - self.first_at).as_millis() as u64;
        FailingTransfer { missing: Missing::named(name), error: self.error(), failing_ms }
    }

    /// PostgreSQL cannot store U+0000.
    fn error(&self) -> String {
        self.last.error.replace('\0', "")
    }
}

/// What the response to a judger's callback, probe or failed download shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ServiceResponse {
    /// The service has stored the callback.
    Confirmed,
    /// The service is overloaded, stops, or lacks a store.
    Busy,
    /// The service refuses this request.
    Refused,
    /// Something else has responded, such as a proxy.
    Foreign,
}

impl ServiceResponse {
    /// The body decides who has responded: a proxy uses the same statuses, and may drop headers.
    pub fn of(status: u16, body: &[u8]) -> ServiceResponse {
        let body = String::from_utf8_lossy(body);
        let is_own_error = [NOT_STORED, NO_SUCH_CALLBACK].contains(&&*body) || body.contains(ERROR_TYPE_PREFIX);
        match status {
            200..=299 if body.is_empty() => ServiceResponse::Confirmed,
            429 | 503 if is_own_error => ServiceResponse::Busy,
            400.. if is_own_error => ServiceResponse::Refused,
            _ => ServiceResponse::Foreign,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_proxy_is_not_the_service() {
        for status in 200..600 {
            assert_eq!(ServiceResponse::of(status, b"<html>\xff"), ServiceResponse::Foreign, "{status}");
            assert_eq!(ServiceResponse::of(status, b"") == ServiceResponse::Foreign, status >= 300, "{status}");
        }
        for (status, body, expected) in [
            (200, "", ServiceResponse::Confirmed),
            (503, "not stored, send again", ServiceResponse::Busy),
            (503, r#"{"type":"urn:judge-relay:busy"}"#, ServiceResponse::Busy),
            (404, "no such callback", ServiceResponse::Refused),
            (410, r#"{"type":"urn:judge-relay:url-expired"}"#, ServiceResponse::Refused),
        ] {
            assert_eq!(ServiceResponse::of(status, body.as_bytes()), expected, "{body}");
        }
    }

    #[test]
    fn only_repeated_failures_last() {
        let start = Instant::now();
        let mut tries = None;
        for (second, is_by_service, is_lasting) in
            [(0, false, false), (7, false, false), (8, false, true), (9, true, false), (99, false, false)]
        {
            let failed = FailedTry { link: Link::Results, error: String::new(), is_by_service };
            tries = Some(FailedTries::after(tries.as_ref(), failed, start + Duration::from_secs(second)));
            assert_eq!(FailedTries::worst(&tries).unwrap().is_lasting, is_lasting, "{second}");
        }
    }
}
