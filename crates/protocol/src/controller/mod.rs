//! The model of the judge: whether it is available, whose fault a failure is, how many jobs it gets, which jobs it has lost.
//!
//! All replicas share one [`ControllerModel`] in PostgreSQL. Every time in here is the database's.
//!
//! The model is a single row of JSON with a default for anything that's missing, which is safe because the service can
//! relearn all of it.
//!
//! Request failures, callback failures and judging failures each have their own [`Outage`]. If there were only one
//! flag, a restored connection would clear it and hide the fact that the workers are still broken.

pub mod answer;
mod connections;
pub mod failed_posts;
pub mod failures;
pub mod judge;
pub mod lost;
pub mod lost_judgers;
pub mod refusal;
pub mod report;
pub mod roster;
pub mod starts;
#[cfg(test)]
mod tests;

use std::time::Duration;

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use self::answer::RequestFault;
use self::failures::Failures;
use self::judge::JudgeKind;
use super::retry::Backoff;
use crate::flow::in_order::slots::SlotEstimate;
use crate::flow::limit::{Limit, News};
use crate::named_enum;

/// A time of the database's clock.
pub type Time = DateTime<Utc>;

/// An outage that returns within this continues with the interval between probes that it had reached.
const RELAPSE: Duration = Duration::from_secs(600);
/// After an outage, each replica has checked the judge and stored the result within this.
const RETURN_NOTICED_WITHIN: Duration = Duration::from_secs(15);
/// Between two check requests.
pub const CHECKS: Backoff = Backoff { base: Duration::from_secs(1), max: Duration::from_secs(30) };
/// The same for `judge-relay judger`: the jobs that it lost in a restart wait for the next check.
pub const JUDGER_CHECKS: Backoff = Backoff { max: CHECKS.base, ..CHECKS };
/// Between two jobs that are sent as probes.
pub const PROBE_JOBS: Backoff = Backoff { base: Duration::from_secs(5), max: Duration::from_secs(60) };

/// The time from `then` to `now`; zero if `then` is later.
pub fn elapsed(then: Time, now: Time) -> Duration {
    (now - then).to_std().unwrap_or_default()
}

/// Did it happen less than `span` ago? A time far ahead was written before the clock jumped back, and is not recent.
pub(crate) fn is_recent(then: Option<Time>, span: Duration, now: Time) -> bool {
    then.is_some_and(|then| elapsed(then, now).max(elapsed(now, then)) < span)
}

named_enum! {
    /// The state of the judge. Attempts count against a submission only while the judge is `available`.
    #[derive(ToSchema)]
    pub enum Availability {
        /// Nothing is known to be wrong.
        Available = "available",
        /// No connection, or no answer.
        Unreachable = "unreachable",
        /// It rejects all requests.
        Rejecting = "rejecting",
        /// A callback is overdue, and no other arrives.
        Silent = "silent",
        /// The workers fail whatever they get.
        Failing = "failing",
    }
}

/// Whether one thing works: requests, callbacks or judging. Only its own success ends its outage.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Outage {
    /// What is wrong; none while it works.
    pub fault: Option<RequestFault>,
    /// When the outage began, or when the last one ended.
    pub changed_at: Option<Time>,
    /// When the last probe was sent.
    pub probed_at: Option<Time>,
    probes: u32,
}

impl Outage {
    /// Is something wrong now?
    pub fn is_active(&self) -> bool {
        self.fault.is_some()
    }

    /// Begins the outage, or replaces its cause.
    pub fn begin(&mut self, fault: RequestFault, now: Time) {
        if !self.is_active() {
            if !is_recent(self.changed_at, RELAPSE, now) {
                self.probes = 0;
            }
            self.changed_at = Some(now);
            (self.probed_at, self.probes) = (Some(now), self.probes.saturating_add(1));
        }
        self.fault = Some(fault);
    }

    /// Ends the outage after a success.
    pub fn end(&mut self, now: Time) {
        if self.fault.take().is_some() {
            self.changed_at = Some(now);
        }
    }

    /// The wait before the next probe.
    pub fn interval(&self, backoff: Backoff) -> Duration {
        let requested = self.fault.as_ref().map(|fault| fault.retry_after).unwrap_or_default();
        backoff.ceiling(self.probes.max(1)).max(requested)
    }

    /// Is a probe due? If so it is counted, and the next interval is longer.
    pub fn take_probe(&mut self, backoff: Backoff, now: Time) -> bool {
        let is_due = self.is_active() && !is_recent(self.probed_at, self.interval(backoff), now);
        if is_due {
            (self.probed_at, self.probes) = (Some(now), self.probes.saturating_add(1));
        }
        is_due
    }
}

/// What all replicas know of the judge.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ControllerModel {
    /// `unreachable` or `rejecting`, until the check request passes or a job is accepted.
    pub requests: Outage,
    /// `silent`, until a callback arrives.
    pub callbacks: Outage,
    /// `failing`, until a verdict arrives.
    pub judging: Outage,
    /// Recent system errors.
    pub failures: Failures,
    /// How many unstarted jobs the judge gets.
    #[serde(rename = "reserve")]
    pub limit: Limit,
    /// How many jobs the workers take at once.
    #[serde(rename = "places")]
    pub slots: SlotEstimate,
    /// The cap of the replica that last had a callback. The status and the check of reserves read it.
    pub cap: Option<usize>,
    /// The check request gets this status although jobs are accepted, so it is no fault. A proxy may replace error answers.
    pub harmless_status: Option<u16>,
    /// The judge that last passed the check request.
    #[serde(rename = "is_judger")]
    pub judge: JudgeKind,
    /// When a callback last arrived. Stored in a column of its own, like the next field.
    #[serde(skip)]
    pub last_heard_at: Option<Time>,
    /// When the newest job that has called back was sent.
    #[serde(skip)]
    pub started_until: Option<Time>,
}

impl ControllerModel {
    fn outages(&self) -> [&Outage; 3] {
        [&self.requests, &self.callbacks, &self.judging]
    }

    /// The outage that a job meets first.
    pub fn outage(&self) -> Option<&Outage> {
        self.outages().into_iter().find(|outage| outage.is_active())
    }

    /// What is wrong.
    pub fn fault(&self) -> Option<&RequestFault> {
        self.outage()?.fault.as_ref()
    }

    /// The overall state.
    pub fn state(&self) -> Availability {
        self.fault().map_or(Availability::Available, |fault| fault.state)
    }

    /// When an outage last began or ended.
    pub fn changed_at(&self) -> Option<Time> {
        self.outages().iter().filter_map(|outage| outage.changed_at).max()
    }

    /// Has the judge begun to take requests again so recently that a replica may not have noticed?
    pub fn has_just_returned(&self, now: Time) -> bool {
        !self.requests.is_active() && is_recent(self.requests.changed_at, RETURN_NOTICED_WITHIN, now)
    }

    /// Has the judge been available all the time since then?
    pub fn is_available_since(&self, then: Time) -> bool {
        self.outages().iter().all(|outage| !outage.is_active() && outage.changed_at <= Some(then))
    }

    /// Records a replica's check request. `was_well`: it has reached the judge since its last failed check. A replica
    /// that keeps failing after another has ended the outage is at fault itself, and does not stop the others again.
    pub fn checked(&mut self, fault: Option<RequestFault>, was_well: bool, backoff: Backoff, now: Time) {
        if fault.is_none() {
            self.harmless_status = None;
        }
        match fault.filter(|fault| !fault.is_disproved(self.harmless_status)) {
            None => self.requests.end(now),
            Some(fault) if was_well || self.requests.is_active() => {
                self.requests.take_probe(backoff, now);
                self.requests.begin(fault, now);
            }
            Some(_) => {}
        }
    }

    /// Records that a job was accepted in spite of a fault. `after` is the result of a check that followed: only a status that came
    /// before and after the job is harmless, since otherwise the outage has simply ended.
    pub fn accepted(&mut self, before: &RequestFault, after: Option<&RequestFault>, now: Time) {
        self.requests.end(now);
        if before.status.is_some() && before.status == after.and_then(|fault| fault.status) {
            self.harmless_status = before.status;
        }
    }

    /// Records the callbacks that a replica has received.
    pub fn hear(&mut self, news: &News, now: Time) {
        self.last_heard_at = Some(now);
        self.cap = Some(news.cap);
        self.slots.hear(news, self.started_until, now);
        self.started_until = self.started_until.max(news.starts.iter().map(|start| start.sent_at).max());
        self.callbacks.end(now);
        self.failures.forget_old(now);
        self.limit.adapt(news, now);
    }
}
