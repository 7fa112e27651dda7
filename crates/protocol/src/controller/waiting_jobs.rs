//! The jobs that wait in `judge-relay judger`. It does not start them in order, so only its own list can tell.

use std::collections::BTreeSet;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::{Time, elapsed};
use crate::judger_status::{HeldJob, JobState};

/// While further jobs start within this time, they are in nobody's way.
const DEFERRED_AFTER: Duration = Duration::from_millis(500);

/// The jobs that had not started at the judger's last status.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct WaitingJobs {
    /// The next free slot can take these.
    pub queued: BTreeSet<Uuid>,
    /// These have waited for their language. A job stays here until it starts, although the judger calls it queued
    /// whenever all slots are taken: it would keep other jobs from waiting for the next free slot.
    pub blocked: BTreeSet<Uuid>,
}

impl WaitingJobs {
    pub(super) fn after(before: Option<&WaitingJobs>, jobs: &[HeldJob]) -> WaitingJobs {
        let mut waiting = WaitingJobs::default();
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
}

/// An unstarted job whose user has a started one in the same lane. The judger lets the jobs of other users pass it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct FurtherJob {
    pub judge_id: Uuid,
    pub submission_id: Uuid,
    pub lane: String,
    pub sent_at: Time,
}

/// The further jobs of the lanes in which one has waited for long.
///
/// These *deferred* jobs leave their places under the limit on unstarted jobs to other users. In return, the backlog of
/// their own users stays in PostgreSQL.
pub fn deferred(mut further: Vec<FurtherJob>, now: Time) -> Vec<FurtherJob> {
    let late = further.iter().filter(|job| elapsed(job.sent_at, now) >= DEFERRED_AFTER);
    let lanes: BTreeSet<String> = late.map(|job| job.lane.clone()).collect();
    further.retain(|job| lanes.contains(&job.lane));
    further
}
