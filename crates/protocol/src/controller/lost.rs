//! Detects lost jobs. The controller reports no losses and cannot look up a job.

use std::time::Duration;

use super::answer::RequestFault;
use super::report::SystemStatus;
use super::starts::Succession;
use super::{Availability, ControllerModel, Time, is_recent};

/// With this many callbacks in the controller's queue, callbacks in general are late.
const CALLBACK_BACKLOG: usize = 100;
/// A finish that was buffered in Redis is applied within this after PostgreSQL answers again.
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
    /// The controller's counts.
    pub report: Option<&'a SystemStatus>,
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
        let has_backlog = watch
            .report
            .is_some_and(|report| report.is_fresh(watch.now) && report.callbacks_queued >= CALLBACK_BACKLOG);
        let is_timely = self.has_caught_up(watch) && !has_backlog && !self.requests.is_active();
        let long_ago = is_timely.then(|| watch.now - watch.lost_after);
        let proof = |at: Option<Time>| at.filter(|at| *at <= watch.now && watch.listening_for >= BUFFERED);
        let listing = watch.report.filter(|report| report.waiting.is_some());
        Lost {
            overtaken_before: long_ago,
            // Callbacks arrive in order. Once a job sent after the deadline has called back, the finish is not merely queued. It may
            // have failed, though, and gets the time to be repeated.
            deadline_before: self.started_until.min(long_ago),
            accepted_before: proof(watch.report.and_then(|report| report.empty_at)),
            sent_before: proof(watch.report.and_then(|report| report.starts.changed_at)),
            succession: watch.report.map(|report| report.starts.succession()).unwrap_or_default(),
            unanswered_before: proof(listing.map(|report| report.at - LISTED_WITHIN)),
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
