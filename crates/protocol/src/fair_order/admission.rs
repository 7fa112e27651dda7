//! How many rows may leave a line now, in all and for each user.
//!
//! Nobody can overtake in a stream, and `judge-relay judger` can choose only among the jobs that it has. So few jobs
//! may be *under way*: published, but not yet started.

use std::collections::{BTreeMap, BTreeSet};

use super::FairTag;
use crate::controller::waiting_jobs::WaitingJobs;

/// The most further jobs under way that a user can earn by quick starts. They wait in the judger if that user's jobs
/// turn slow, so they must be a small part of the in-flight cap.
pub(super) const QUICK_STARTS_MAX: usize = 32;
/// A user with more jobs than this that wait for their language gets no turn. Many such jobs would stop the whole lane.
pub(super) const BLOCKED_MAX: usize = 8;

/// The judger's jobs at the dispatcher's last count.
#[derive(Clone, Debug, Default)]
pub struct JudgerLoad {
    pub waiting: WaitingJobs,
    /// By lane, the users who have a started job.
    pub active_users: BTreeMap<String, BTreeSet<FairTag>>,
    pub idle_slots: usize,
}

/// What has become of one user's latest turns in a lane.
#[derive(Clone, Copy, Debug)]
pub struct UserJobs {
    pub user: FairTag,
    /// Blocked jobs are not included.
    pub under_way: usize,
    /// Jobs that were published within the last second, and have started or ended.
    pub quick_starts: usize,
    /// Jobs that wait in the judger for their language.
    pub blocked: usize,
    pub has_started_job: bool,
}

#[derive(Clone, Debug)]
pub struct Admission {
    /// The rows of all users together.
    pub room: usize,
    /// The rows of each user.
    allowances: BTreeMap<FairTag, usize>,
    /// The rows of a user who is not in `allowances`.
    usual_allowance: usize,
}

impl Admission {
    /// This many rows, of any users.
    pub fn of_any(room: usize) -> Admission {
        Admission { room, allowances: BTreeMap::new(), usual_allowance: usize::MAX }
    }

    /// Each user may have one job under way, and more while jobs start quickly or slots are idle.
    ///
    /// `places` users may have their only job under way. A user's further jobs take no place: the judger lets others
    /// pass them, so they can wait there for long.
    pub fn to_judger(places: usize, idle_slots: usize, users: &[UserJobs]) -> Admission {
        let spare_slots = idle_slots.saturating_sub(users.iter().map(|jobs| jobs.under_way).sum());
        let taken_places = users.iter().filter(|jobs| jobs.under_way == 1 && !jobs.has_started_job).count();
        let usual_allowance = 1 + spare_slots;
        let allowance = |jobs: &UserJobs| {
            let allowed = usual_allowance + jobs.quick_starts.min(QUICK_STARTS_MAX);
            if jobs.blocked > BLOCKED_MAX { 0 } else { allowed.saturating_sub(jobs.under_way) }
        };
        Admission {
            room: places.saturating_sub(taken_places) + spare_slots,
            allowances: users.iter().map(|jobs| (jobs.user, allowance(jobs))).collect(),
            usual_allowance,
        }
    }

    /// The same, with room for at most this many rows.
    pub fn at_most(&self, rows: usize) -> Admission {
        Admission { room: self.room.min(rows), ..self.clone() }
    }

    /// Counts a row that leaves this queue.
    pub fn admit(&mut self, tag: FairTag) {
        let allowance = self.allowances.entry(tag.user()).or_insert(self.usual_allowance);
        *allowance = allowance.saturating_sub(1);
        self.room = self.room.saturating_sub(1);
    }

    pub(super) fn allows(&self, tag: FairTag) -> bool {
        self.allowances.get(&tag.user()) != Some(&0)
    }

    pub(super) fn held_users(&self) -> impl Iterator<Item = FairTag> {
        self.allowances.keys().copied().filter(|user| !self.allows(*user))
    }
}
