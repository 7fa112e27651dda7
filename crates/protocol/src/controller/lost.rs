//! Detects lost jobs. The controller reports no losses and cannot look up a job.
//!
//! An overdue job gets another 80 seconds for its result. It's lost if the judge reports on a job that was sent after
//! this one became overdue.

use std::time::Duration;

use super::answer::RequestFault;
use super::judge::Queue;
use super::report::SystemStatus;
use super::starts::Succession;
use super::{Availability, ControllerModel, Time, is_recent};

/// With this many callbacks in the controller's queue, callbacks in general are late.
const CALLBACK_BACKLOG: usize = 100;
/// A finish that was buffered in Redis is usually applied within this after PostgreSQL answers again.
const BUFFERED: Duration = Duration::from_secs(5);
/// A request that the judger has received is in its list after this.
const LISTED_WITHIN: Duration = Duration::from_secs(2);
/// All replicas follow a change of judgers within this.
const FOLLOWED_WITHIN: Duration = Duration::from_secs(5);

/// The times that separate lost jobs from the others; none: that rule finds nothing now.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Lost {
    /// A job without any callback is lost if a later one started before this.
    pub overtaken_before: Option<Time>,
    /// A started job is lost if its deadline was before this.
    pub deadline_before: Option<Time>,
    /// A job is lost if the controller accepted it before this: at that time it held no job.
    pub accepted_before: Option<Time>,
    /// A job is lost if it was sent before this, with or without an answer: the active judger began then.
    pub sent_before: Option<Time>,
    /// How that judger began.
    pub succession: Succession,
    /// A job is lost if its POST ended without an answer before this: the judger would have listed or started it.
    pub unanswered_before: Option<Time>,
}

impl Lost {
    /// May a job that was sent then have gone to a judger that a standby has replaced?
    pub fn may_have_gone_astray(&self, sent_at: Time) -> bool {
        self.succession != Succession::Restart && self.sent_before.is_some_and(|at| sent_at < at + FOLLOWED_WITHIN)
    }
}

/// The context in which jobs are checked for loss.
#[derive(Clone, Copy, Debug)]
pub struct Watch<'a> {
    /// The time in which the controller repeats a failed callback.
    pub lost_after: Duration,
    /// For how long this replica has been able to store callbacks.
    pub listening_for: Duration,
    pub queue: Queue<'a>,
    /// The time.
    pub now: Time,
}

impl ControllerModel {
    /// Has the controller had the time to repeat callbacks that failed in an outage?
    fn has_caught_up(&self, watch: &Watch<'_>) -> bool {
        watch.listening_for >= watch.lost_after
            && !self.callbacks.is_active()
            && !is_recent(self.callbacks.changed_at, watch.lost_after, watch.now)
    }

    /// Which jobs are lost. While callbacks in general are late, only the controller's report can prove a loss.
    pub fn lost(&self, watch: &Watch<'_>) -> Lost {
        let by_callbacks = self.lost_by_callbacks(watch);
        let proof = |at: Option<Time>| at.filter(|at| *at <= watch.now && watch.listening_for >= BUFFERED);
        let by_counts = |report: &SystemStatus| Lost {
            accepted_before: proof(report.empty_at),
            sent_before: proof(report.starts.changed_at),
            succession: report.starts.succession(),
            ..by_callbacks
        };
        match watch.queue.at_last_report() {
            Queue::Jobs(report, _) => {
                Lost { unanswered_before: proof(Some(report.at - LISTED_WITHIN)), ..by_counts(report) }
            }
            Queue::Length(report) => by_counts(report),
            Queue::Stale(_) | Queue::Unknown => by_callbacks,
        }
    }

    /// The rules that need no report. They assume that jobs start in order, so ControllerMonitor exempts the jobs that
    /// the judger lists as waiting.
    fn lost_by_callbacks(&self, watch: &Watch<'_>) -> Lost {
        let has_backlog = watch.queue.fresh_report().is_some_and(|report| report.callbacks_queued >= CALLBACK_BACKLOG);
        if !self.has_caught_up(watch) || has_backlog || self.requests.is_active() {
            return Lost::default();
        }
        let long_ago = Some(watch.now - watch.lost_after);
        Lost {
            overtaken_before: long_ago,
            // Callbacks arrive in order. Once a job sent after the deadline has called back, the finish is not merely
            // queued. It may have failed, though, and gets the time to be repeated.
            deadline_before: self.started_until.min(long_ago),
            ..Lost::default()
        }
    }

    /// A job is overdue and not known to be lost. The controller is silent unless other callbacks arrive.
    pub fn overdue(&mut self, watch: &Watch<'_>) {
        if self.has_caught_up(watch) && !is_recent(self.last_heard_at, watch.lost_after, watch.now) {
            let cause = "a result is overdue, and no callback arrives. Check that workers are connected and that the judge reaches BASE_URL";
            self.callbacks.begin(RequestFault::new(Availability::Silent, cause), watch.now);
        }
    }
}
