//! The jobs that wait in `judge-relay judger`. It does not start them in order, so only its own list can tell.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::deferral::Missing;
use crate::judger_status::{JobState, JudgerStatus, LanguageHealth};

/// The jobs that were queued, blocked, delayed or stuck at the judger's last status.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct WaitingJobs {
    /// The next free slot can take these.
    pub queued: BTreeSet<Uuid>,
    /// These have waited for their language. A job stays here until it starts, although the judger calls it queued
    /// whenever all slots are taken: counted as queued, it would displace jobs that any slot can run.
    pub blocked: BTreeSet<Uuid>,
    /// The stuck and the delayed jobs, whether they have started or not.
    #[serde(rename = "stuck")]
    pub lacking: BTreeMap<Uuid, Missing>,
    /// Those of them for which nothing has failed.
    pub delayed: BTreeSet<Uuid>,
}

impl WaitingJobs {
    pub(crate) fn after(before: Option<&WaitingJobs>, status: &JudgerStatus) -> WaitingJobs {
        let lacking: BTreeMap<_, _> = status.jobs.iter().filter_map(|job| Some((job.id, job.missing?))).collect();
        let to_repair = needing_repair(status);
        let delayed = lacking.iter().filter(|(_, missing)| !to_repair.contains(missing)).map(|(id, _)| *id).collect();
        let mut waiting = WaitingJobs { lacking, delayed, ..WaitingJobs::default() };
        for job in &status.jobs {
            let was_blocked = before.is_some_and(|before| before.blocked.contains(&job.id));
            match job.state {
                JobState::Queued if !was_blocked => waiting.queued.insert(job.id),
                JobState::Queued | JobState::Blocked => waiting.blocked.insert(job.id),
                _ => continue,
            };
        }
        waiting
    }

    pub fn has_stuck_job(&self) -> bool {
        self.lacking.keys().any(|id| self.is_stuck(*id))
    }

    pub(super) fn is_stuck(&self, id: Uuid) -> bool {
        self.lacking.contains_key(&id) && !self.delayed.contains(&id)
    }
}

/// What will not arrive by itself if a job lacks it. That includes a working language: a job lacks one if no sandbox
/// has it together with that of the checker.
fn needing_repair(status: &JudgerStatus) -> BTreeSet<Missing> {
    let languages = status.languages.iter().map(|language| language.name.as_str());
    let tested = languages.filter(|name| LanguageHealth::of(name, &status.sandboxes) != LanguageHealth::Untested);
    tested.map(Missing::named).chain(status.failing_transfers.iter().map(|transfer| transfer.missing)).collect()
}
