//! The jobs that wait in `judge-relay judger`. It does not start them in order, so only its own list can tell.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::deferral::Missing;
use crate::judger_status::{HeldJob, JobState};

/// The jobs that were queued, blocked or stuck at the judger's last status.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct WaitingJobs {
    /// The next free slot can take these.
    pub queued: BTreeSet<Uuid>,
    /// These have waited for their language. A job stays here until it starts, although the judger calls it queued
    /// whenever all slots are taken: counted as queued, it would displace jobs that any slot can run.
    pub blocked: BTreeSet<Uuid>,
    /// These cannot go on, whether they have started or not. `None` if a replica of 0.8.0 has stored the report.
    pub stuck: Option<BTreeMap<Uuid, Missing>>,
}

impl WaitingJobs {
    pub(crate) fn after(before: Option<&WaitingJobs>, jobs: &[HeldJob]) -> WaitingJobs {
        let stuck = jobs.iter().filter_map(|job| Some((job.id, job.missing?))).collect();
        let mut waiting = WaitingJobs { stuck: Some(stuck), ..WaitingJobs::default() };
        for job in jobs {
            let was_blocked = before.is_some_and(|before| before.blocked.contains(&job.id));
            match job.state {
                JobState::Queued if !was_blocked => waiting.queued.insert(job.id),
                JobState::Queued | JobState::Blocked => waiting.blocked.insert(job.id),
                _ => continue,
            };
        }
        waiting
    }

    pub(super) fn is_stuck(&self, id: Uuid) -> bool {
        self.stuck.as_ref().is_some_and(|stuck| stuck.contains_key(&id))
    }
}
