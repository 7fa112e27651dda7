//! How many rows may leave a line now, in all and for each user.
//!
//! Nobody can overtake in a stream, and `judge-relay judger` can choose only among the jobs that it has. So few jobs
//! may be *under way*: published, but not yet started.

use std::collections::{BTreeMap, BTreeSet};

use crate::fair_order::FairTag;
use crate::flow::waiting_jobs::WaitingJobs;

/// The most further jobs under way that a user can earn by quick starts. They wait in the judger if that user's jobs
/// turn slow, so they must be a small part of the in-flight cap.
pub(crate) const QUICK_STARTS_MAX: usize = 32;
/// A user with more jobs than this that wait for their language gets no turn. Many such jobs would stop the whole lane.
pub(crate) const BLOCKED_MAX: usize = 8;

/// A window holds at most this many entries for each job of the in-flight limit. It is small because the order of a
/// stream is fixed: a new user's submission cannot overtake the entries in it.
const WINDOW_PER_JOB: usize = 4;
/// The smallest window that a lane's weight can give it, so that a lane of little weight does not need a round trip per
/// entry.
const WINDOW_MIN: usize = 16;
/// The places of [`Admission::to_judger`] for each job of the in-flight limit. The limit covers the time that a job
/// needs from the stream to the judger, and a job from the outbox needs about twice as long.
const PLACES_PER_JOB: usize = 2;
/// For each place, this many intents may have left the stream since the dispatcher's last count.
const UNCOUNTED_PER_PLACE: usize = 4;

/// What OutboxPoller needs to know of the flow.
#[derive(Clone, Debug)]
pub struct Publishing {
    pub(super) cap: usize,
    pub(super) limit: usize,
    /// `None` unless the judge lists its jobs and chooses among them.
    pub judger: Option<JudgerLoad>,
}

impl Publishing {
    /// How many entries a stream gets that has `entries`. Its lane has `weight` of all `weights`.
    pub fn refill(&self, entries: usize, weight: usize, weights: usize) -> usize {
        let twice_its_share = (2 * self.cap * weight).div_ceil(weights);
        let window = twice_its_share.max(WINDOW_MIN).min(WINDOW_PER_JOB * self.limit);
        let free = window.saturating_sub(entries);
        // A window is refilled only when it is half empty, which keeps claims large.
        if 2 * free < window { 0 } else { free }
    }

    /// How many of a lane's last intents may still be under way, if its stream has `entries`.
    pub fn recent_intents(&self, entries: usize) -> usize {
        let idle_slots = self.judger.as_ref().map_or(0, |load| load.idle_slots);
        entries + UNCOUNTED_PER_PLACE * PLACES_PER_JOB * self.limit + idle_slots
    }

    /// A judge that starts its jobs in order needs no rule here: the dispatcher keeps its queue short.
    pub fn admission(&self, users: &[UserJobs]) -> Admission {
        match &self.judger {
            Some(load) => Admission::to_judger(PLACES_PER_JOB * self.limit, load.idle_slots, users),
            None => Admission::of_any(usize::MAX),
        }
    }
}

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
    pub(crate) fn to_judger(places: usize, idle_slots: usize, users: &[UserJobs]) -> Admission {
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

    pub(crate) fn allows(&self, tag: FairTag) -> bool {
        self.allowances.get(&tag.user()) != Some(&0)
    }

    pub(crate) fn held_users(&self) -> impl Iterator<Item = FairTag> {
        self.allowances.keys().copied().filter(|user| !self.allows(*user))
    }
}
