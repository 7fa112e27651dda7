//! PostgreSQL's count of the jobs at the judge.

use std::time::Duration;

use uuid::Uuid;

use super::in_order;
use crate::controller::judge::Queue;
use crate::controller::{ControllerModel, Time};
use crate::fair_order::FairTag;

/// A POST that hangs, or whose sender has died, must not hold up other jobs. It counts as answered after this time.
const ANSWERED_WITHIN: Duration = Duration::from_secs(1);

/// The jobs of all replicas.
#[derive(Clone, Debug, Default)]
pub struct Count {
    pub at: Time,
    /// Oldest first.
    pub jobs: Vec<CountedJob>,
}

#[derive(Clone, Debug)]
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

impl CountedJob {
    pub(super) fn was_answered_before(&self, time: Time) -> bool {
        self.answered_at.is_some_and(|at| at < time)
    }

    /// Whether it had reached the judge before this time, if it ever does.
    pub(super) fn has_arrived_before(&self, time: Time) -> bool {
        self.was_answered_before(time) || self.sent_at + ANSWERED_WITHIN < time
    }

    /// A job from the future was sent before the clock was set back, and counts as started.
    pub(super) fn is_unstarted(&self, now: Time) -> bool {
        !self.has_started && self.sent_at <= now
    }
}

impl Count {
    /// The jobs that still wait, as far as callbacks show.
    pub fn unstarted(&self, model: &ControllerModel, queue: Queue<'_>) -> Vec<&CountedJob> {
        match queue {
            Queue::Jobs(..) => self.jobs.iter().filter(|job| job.is_unstarted(self.at)).collect(),
            Queue::Length(_) | Queue::Stale(_) | Queue::Unknown => in_order::unstarted(self, model),
        }
    }
}
