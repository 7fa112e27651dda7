//! PostgreSQL's count of the jobs at the judge.

use std::time::Duration;

use serde::Deserialize;
use uuid::Uuid;

use crate::controller::Time;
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
}
