//! PostgreSQL's count of the jobs at the judge, and which of them still wait there.

use std::collections::HashSet;
use std::time::Duration;

use serde::Deserialize;
use uuid::Uuid;

use super::jobs::State;
use crate::controller::report::SystemStatus;
use crate::controller::{ControllerModel, Time, elapsed};
use crate::fair_order::FairTag;

/// A POST that hangs, or whose sender has died, must not hold up other jobs. It counts as answered after this time.
const ANSWERED_WITHIN: Duration = Duration::from_secs(1);

/// The jobs of all replicas.
#[derive(Clone, Debug, Default, Deserialize)]
pub struct Count {
    pub at: Time,
    /// Oldest first.
    pub jobs: Vec<CountedJob>,
}

#[derive(Clone, Debug, Deserialize)]
pub struct CountedJob {
    pub judge_id: Uuid,
    pub lane: String,
    pub user: FairTag,
    pub sent_at: Time,
    /// When its POST ended.
    pub answered_at: Option<Time>,
    /// Whether it has called back.
    pub has_started: bool,
}

impl Count {
    /// The jobs that have not called back. If jobs start in order, `started_until` says when the newest started job was
    /// sent: all earlier ones have left the queue. A job from the future was sent before the clock was set back.
    pub fn unstarted(&self, started_until: Option<Time>) -> Vec<&CountedJob> {
        let is_overtaken = |job: &CountedJob| {
            let latest = job.sent_at + ANSWERED_WITHIN;
            Some(job.answered_at.map_or(latest, |at| at.min(latest))) < started_until
        };
        self.jobs.iter().filter(|job| !job.has_started && job.sent_at <= self.at && !is_overtaken(job)).collect()
    }

    /// `report` must be fresh.
    pub(super) fn with_states(
        &self,
        model: &ControllerModel,
        report: Option<&SystemStatus>,
    ) -> Vec<(&CountedJob, State)> {
        let listed = report.and_then(|report| report.waiting.as_ref());
        let mut queued = self.unstarted(model.started_until.filter(|_| listed.is_none()));
        if let Some(report) = report {
            keep_queued(&mut queued, report);
        }
        let queued: HashSet<Uuid> = queued.iter().map(|job| job.judge_id).collect();
        let state = |job: &CountedJob| match listed {
            Some(listed) if listed.is_stuck(job.judge_id) => State::Stuck,
            Some(listed) if !job.has_started && listed.blocked.contains(&job.judge_id) => State::Blocked,
            _ if queued.contains(&job.judge_id) => State::Queued,
            _ => State::Running,
        };
        self.jobs.iter().map(|job| (job, state(job))).collect()
    }
}

/// Removes the jobs that were not in the judge's queue at the time of the report, although they had been sent.
fn keep_queued(jobs: &mut Vec<&CountedJob>, report: &SystemStatus) {
    let was_sent = |job: &CountedJob| job.answered_at.is_some_and(|at| at < report.at);
    if let Some(listed) = &report.waiting {
        let is_due = |job: &CountedJob| was_sent(job) || elapsed(job.sent_at, report.at) > ANSWERED_WITHIN;
        jobs.retain(|job| !is_due(job) || listed.queued.contains(&job.judge_id));
        return;
    }
    // heng-controller gives only the length of its queue, which holds the newest jobs.
    let mut gone = jobs.iter().filter(|job| was_sent(job)).count().saturating_sub(report.queued);
    jobs.retain(|job| {
        let is_gone = gone > 0 && was_sent(job);
        gone -= usize::from(is_gone);
        !is_gone
    });
}

/// Whether the queued jobs may be lost. Unless the judge's report shows them, only the start of a later job can tell.
pub(super) fn needs_probe(
    jobs: &[(&CountedJob, State)],
    model: &ControllerModel,
    report: Option<&SystemStatus>,
    now: Time,
) -> bool {
    let queued: Vec<Time> =
        jobs.iter().filter(|(_, state)| *state == State::Queued).map(|(job, _)| job.sent_at).collect();
    let (Some(&oldest), Some(&newest)) = (queued.first(), queued.last()) else { return false };
    // A longer queue holds jobs of other clients, and says nothing about ours.
    let shows_them = |report: &SystemStatus| report.waiting.is_some() || (1..=queued.len()).contains(&report.queued);
    !report.is_some_and(shows_them) && model.limit.is_probe_due(oldest, newest, now)
}
