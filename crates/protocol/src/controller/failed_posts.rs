//! A replica's evidence that its jobs do not reach the active judger, although its polls do.

use std::time::{Duration, Instant};

use super::answer::{Answer, RequestFault};
use crate::link::{FailedTries, FailedTry, Link, LinkFailure};

/// A failed job is sent again within this. After that, it has gone through another replica, or was cancelled.
const REPEATED_WITHIN: Duration = Duration::from_secs(35);

#[derive(Debug, Default)]
pub struct FailedPosts {
    checks: Option<FailedTries>,
    jobs: Option<FailedTries>,
    /// The size of the smallest of those jobs. A smaller one that arrives disproves nothing.
    bytes_min: usize,
}

impl FailedPosts {
    /// Records how the POST of a job with so many bytes has ended.
    pub fn note_job(&mut self, bytes: usize, answer: &Answer, now: Instant) {
        if let Some(error) = answer.link_error() {
            self.bytes_min = if self.recent_jobs(now).is_some() { self.bytes_min.min(bytes) } else { bytes };
            self.jobs = Some(FailedTries::after(self.recent_jobs(now), failed(error), now));
        } else if bytes >= self.bytes_min {
            self.jobs = None;
        }
    }

    /// Records why the replica sends no jobs at all now.
    pub fn note_fault(&mut self, fault: Option<&RequestFault>, now: Instant) {
        self.checks = fault.map(|fault| FailedTries::after(self.checks.as_ref(), failed(fault.cause.clone()), now));
    }

    pub fn failure(&self, now: Instant) -> Option<LinkFailure> {
        FailedTries::worst(self.checks.iter().chain(self.recent_jobs(now)))
    }

    fn recent_jobs(&self, now: Instant) -> Option<&FailedTries> {
        self.jobs.as_ref().filter(|jobs| now - jobs.last_at < REPEATED_WITHIN)
    }
}

fn failed(error: String) -> FailedTry {
    FailedTry { link: Link::Jobs, error, is_by_service: false }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::controller::answer::Response;

    /// Each POST is its second, its size and its status.
    fn is_failing(posts: &[(u64, usize, u16)], second: u64) -> bool {
        let start = Instant::now();
        let mut failed = FailedPosts::default();
        for &(second, bytes, status) in posts {
            let response = Response { status, text: String::new(), retry_after: None, refusal: None, missing: None };
            let answer = if status == 201 { Answer::Accepted } else { Answer::Rejected(response) };
            failed.note_job(bytes, &answer, start + Duration::from_secs(second));
        }
        failed.failure(start + Duration::from_secs(second)).is_some_and(|failure| failure.is_lasting)
    }

    #[test]
    fn the_refusal_of_a_job_is_no_evidence() {
        for status in 200..600 {
            let expected = ![201, 400, 413, 424].contains(&status);
            assert_eq!(is_failing(&[(0, 1, status), (8, 1, status)], 8), expected, "{status}");
        }
    }

    #[test]
    fn a_job_of_the_same_size_or_time_ends_the_evidence() {
        assert!(is_failing(&[(0, 100, 502), (8, 200, 502), (9, 99, 201)], 42));
        assert!(!is_failing(&[(0, 100, 502), (8, 200, 502), (9, 100, 201)], 9));
        assert!(!is_failing(&[(0, 100, 502), (8, 100, 502)], 43));
        assert!(!is_failing(&[(0, 100, 502), (35, 100, 502)], 35));
    }
}
