//! Whose fault a system error is: the problem's or the judgers'.

use std::collections::HashSet;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::answer::RequestFault;
use super::{Availability, Model, Time, is_recent};
use crate::SubmissionId;

/// System errors within this window are evaluated together.
const WINDOW: Duration = Duration::from_secs(60);
/// A verdict between the errors shows for this long that some judger works.
const WORKING: Duration = Duration::from_secs(10);
/// This many system errors are remembered.
const RECENT_MAX: usize = 128;

/// One system error.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct JudgeFailure {
    /// Its attempt.
    pub judge_id: Uuid,
    pub submission: SubmissionId,
    /// Identifies the tenant and problem.
    pub problem: Uuid,
    /// The judger ran, and the problem's checker or interactor failed.
    pub is_checker: bool,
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
}

impl Failures {
    pub(super) fn forget_old(&mut self, now: Time) {
        self.recent.retain(|(failure, _)| is_recent(Some(failure.at), WINDOW, now));
    }

    /// Did several problems end in system errors within the last minute?
    pub fn are_widespread(&self, now: Time) -> bool {
        is_recent(self.widespread_at, WINDOW, now)
    }

    /// A broken checker and an unrelated error elsewhere are two causes, so only errors of one kind are compared.
    fn spans_problems(&self, new: &JudgeFailure, threshold: usize) -> bool {
        let alike = || self.recent.iter().map(|(failure, _)| failure).filter(|old| old.is_checker == new.is_checker);
        let submissions: HashSet<_> = alike().chain([new]).map(|failure| failure.submission).collect();
        submissions.len() >= threshold && alike().any(|old| old.problem != new.problem)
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

impl Model {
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
                if old.is_checker == failure.is_checker && std::mem::take(is_counted) {
                    failures.to_refund.push(old.judge_id);
                }
            }
        }
        let nothing_works =
            is_widespread && !is_recent(failures.verdict_at, WORKING, now) || parks_unproven && !failure.is_checker;
        if nothing_works && failures.consecutive.len() >= threshold {
            let cause = "every job ends in a system error. Check the judgers and their access to test data";
            self.judging.begin(RequestFault::new(Availability::Failing, cause), now);
        }
        let is_counted = !is_widespread && self.state() == Availability::Available;
        self.failures.remember(failure, is_counted, threshold);
        is_counted
    }
}
