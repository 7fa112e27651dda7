//! Whose fault a system error is: the problem's or the judgers'.
//!
//! * If one problem's submissions fail while others are being judged, each error counts as a failed attempt.
//! * If three submissions to at least two problems fail within a minute, the judge is to blame. None of the errors
//!   count, not even the first two.
//! * If three submissions keep failing while nothing else is being judged, a broken problem looks just like a broken
//!   judge. The status reports the judge as `failing`, and none of the submissions are parked.
//!
//! Any submitter can make a checker fail or ask for a folder that Landlock can't provide, so those errors always count
//! as failed attempts and never mark the judge as `failing`.

use std::collections::HashSet;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::answer::RequestFault;
use super::{Availability, ControllerModel, Time, is_recent};
use crate::{SubmissionId, Verdict};

/// System errors within this window are evaluated together.
const WINDOW: Duration = Duration::from_secs(60);
/// A verdict between the errors shows for this long that some judger works.
const WORKING: Duration = Duration::from_secs(10);
/// This many system errors are remembered.
const RECENT_MAX: usize = 128;
/// A failed checker is reported for this long, which covers the waits between retries.
const CHECKER_REPORTED: Duration = Duration::from_secs(15 * 60);
/// This many failed checkers are remembered.
const CHECKERS_MAX: usize = 32;

/// A problem whose checker or interactor has failed, and is not known to be repaired.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailedChecker {
    pub tenant: String,
    pub problem_id: String,
    /// When it last failed.
    pub at: Time,
    /// What it last failed on; `None` in a model that 0.5.0 has stored.
    pub on: Option<CheckedSubmission>,
}

/// A submission, and the version of the problem that judged it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CheckedSubmission {
    pub id: SubmissionId,
    /// `None` if its request brings the test data and the checker. These ids sort by their time of upload.
    pub version: Option<Uuid>,
}

impl FailedChecker {
    /// Does it belong to this problem?
    pub fn is_of(&self, tenant: &str, problem_id: &str) -> bool {
        self.tenant == tenant && self.problem_id == problem_id
    }

    /// Does this verdict in its problem show a repair? Except for `accepted`, a verdict can come about without the
    /// checker, so it counts only for a later version, or for the submission that the checker failed on.
    fn is_repaired_by(&self, judged: CheckedSubmission, verdict: Verdict) -> bool {
        let is_later_version = |failed: CheckedSubmission| judged.version > failed.version;
        verdict == Verdict::Accepted || self.on.is_some_and(|failed| failed.id == judged.id || is_later_version(failed))
    }
}

/// One system error that may be the judgers' fault.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct JudgeFailure {
    /// Its attempt.
    pub judge_id: Uuid,
    pub submission: SubmissionId,
    /// Identifies the tenant and problem.
    pub problem: Uuid,
    /// When it was applied.
    pub at: Time,
}

/// Recent system errors.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Failures {
    /// Oldest first, each with whether it was counted against its submission.
    recent: Vec<(JudgeFailure, bool)>,
    /// Submissions that failed since the last verdict, up to the threshold.
    pub consecutive: Vec<SubmissionId>,
    /// When a verdict last followed a system error.
    pub verdict_at: Option<Time>,
    /// When system errors last spanned several problems.
    widespread_at: Option<Time>,
    /// Attempts that were counted before the judgers were found at fault. The Reconciler takes them off the budgets.
    pub to_refund: Vec<Uuid>,
    /// Oldest first.
    checkers: Vec<FailedChecker>,
}

impl Failures {
    pub(super) fn forget_old(&mut self, now: Time) {
        self.recent.retain(|(failure, _)| is_recent(Some(failure.at), WINDOW, now));
        self.checkers.retain(|checker| is_recent(Some(checker.at), CHECKER_REPORTED, now));
    }

    /// The checkers that have failed lately.
    pub fn checkers(&self, now: Time) -> impl Iterator<Item = &FailedChecker> {
        self.checkers.iter().filter(move |checker| is_recent(Some(checker.at), CHECKER_REPORTED, now))
    }

    /// Records that a checker has failed.
    pub fn checker_failed(&mut self, checker: FailedChecker) {
        self.forget_checker(&checker.tenant, &checker.problem_id);
        self.checkers.push(checker);
        self.checkers.drain(..self.checkers.len().saturating_sub(CHECKERS_MAX));
    }

    /// Ends the report of this problem's checker.
    pub fn forget_checker(&mut self, tenant: &str, problem_id: &str) {
        self.checkers.retain(|checker| !checker.is_of(tenant, problem_id));
    }

    /// Records a verdict in this problem, which may end the report of its checker.
    pub fn problem_judged(&mut self, tenant: &str, problem_id: &str, judged: CheckedSubmission, verdict: Verdict) {
        self.checkers.retain(|checker| !(checker.is_of(tenant, problem_id) && checker.is_repaired_by(judged, verdict)));
    }

    /// Did several problems end in system errors within the last minute?
    pub fn are_widespread(&self, now: Time) -> bool {
        is_recent(self.widespread_at, WINDOW, now)
    }

    fn spans_problems(&self, new: &JudgeFailure, threshold: usize) -> bool {
        let earlier = || self.recent.iter().map(|(failure, _)| failure);
        let submissions: HashSet<_> = earlier().chain([new]).map(|failure| failure.submission).collect();
        submissions.len() >= threshold && earlier().any(|old| old.problem != new.problem)
    }

    fn remember(&mut self, failure: JudgeFailure, is_counted: bool, threshold: usize) {
        if self.recent.len() >= RECENT_MAX.max(threshold) {
            // A flood from one problem must not push out the evidence of others.
            let oldest = self.recent.iter().position(|(old, _)| old.problem == failure.problem);
            self.recent.remove(oldest.unwrap_or(0));
        }
        self.recent.push((failure, is_counted));
    }
}

impl ControllerModel {
    /// Would a verdict change the model? Ordinary traffic then need not lock it.
    pub fn needs_verdict(&self) -> bool {
        self.judging.is_active() || !self.failures.consecutive.is_empty()
    }

    /// Records a verdict.
    pub fn verdict(&mut self, now: Time) {
        if self.needs_verdict() {
            self.judging.end(now);
            self.failures.consecutive.clear();
            self.failures.verdict_at = Some(now);
        }
    }

    /// Records a system error, and says whether it counts against its submission. Judgers are blamed only for errors of
    /// at least `threshold` submissions.
    ///
    /// `parks_unproven`: it would park its submission although nothing at all was judged during its retries. Where only
    /// one problem is active, that is the only sign of broken judgers.
    pub fn system_error(&mut self, failure: JudgeFailure, parks_unproven: bool, threshold: usize) -> bool {
        let (failures, now) = (&mut self.failures, failure.at);
        failures.forget_old(now);
        if failures.consecutive.len() < threshold && !failures.consecutive.contains(&failure.submission) {
            failures.consecutive.push(failure.submission);
        }
        let is_widespread = failures.spans_problems(&failure, threshold);
        if is_widespread {
            failures.widespread_at = Some(now);
            for (old, is_counted) in &mut failures.recent {
                if std::mem::take(is_counted) {
                    failures.to_refund.push(old.judge_id);
                }
            }
        }
        let all_fail = is_widespread && !is_recent(failures.verdict_at, WORKING, now);
        if (all_fail || parks_unproven) && failures.consecutive.len() >= threshold {
            let cause = "every job ends in a system error. Check the workers and their access to test data";
            self.judging.begin(RequestFault::new(Availability::Failing, cause), now);
        }
        let is_counted = !is_widespread && self.state() == Availability::Available;
        self.failures.remember(failure, is_counted, threshold);
        is_counted
    }
}
