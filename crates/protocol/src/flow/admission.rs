//! How many jobs a lane may publish, in all and for each user.
//!
//! Nobody can overtake in a stream, and `judge-relay judger` can choose only among the jobs that it has. So the backlog
//! stays in PostgreSQL, and few jobs are *waiting*: published, but not yet started.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use uuid::Uuid;

use super::CountedJob;
use super::jobs::State;
use crate::fair_order::FairTag;

/// A lane's stream holds at most this many times the limit.
const STREAM_FACTOR: usize = 4;
/// In a lane, this many times the limit may be first jobs. The limit covers the time that a job needs from the stream
/// to the judger, and a job from the outbox needs about twice as long.
const FIRST_JOBS_FACTOR: usize = 2;
/// This many times the limit may have left a stream since the last count.
const UNCOUNTED_FACTOR: usize = 8;
/// The most further waiting jobs that a user can earn by quick starts. They stay in the judger if that user's jobs turn
/// slow, so they must be a small part of the cap.
pub(crate) const QUICK_STARTS_MAX: usize = 32;

/// What OutboxPoller needs to know of the flow.
#[derive(Clone, Debug)]
pub struct Publishing {
    pub(super) cap: usize,
    pub(super) limit: usize,
    /// `None` unless the judge chooses among its jobs.
    pub judger: Option<Arc<JudgerLoad>>,
}

/// The judger's jobs at the last count.
#[derive(Debug, Default)]
pub struct JudgerLoad {
    pub queued: Vec<Uuid>,
    pub blocked: Vec<Uuid>,
    pub stuck: Vec<Uuid>,
    /// By lane, the users who have a running job.
    pub active_users: BTreeMap<String, BTreeSet<FairTag>>,
    idle_slots: usize,
}

impl JudgerLoad {
    pub(super) fn new(jobs: &[(&CountedJob, State)], idle_slots: usize) -> JudgerLoad {
        let mut load = JudgerLoad { idle_slots, ..JudgerLoad::default() };
        for (job, state) in jobs {
            match state {
                State::Queued => load.queued.push(job.judge_id),
                State::Blocked => load.blocked.push(job.judge_id),
                State::Stuck => load.stuck.push(job.judge_id),
                State::Running => drop(load.active_users.entry(job.lane.clone()).or_default().insert(job.user)),
                State::Read | State::Ended => {}
            }
        }
        load
    }
}

/// What has become of one user's latest turns in a lane. Stuck jobs are left out.
#[derive(Clone, Copy, Debug)]
pub struct UserJobs {
    pub user: FairTag,
    /// Without the blocked ones.
    pub waiting: usize,
    /// Jobs that wait for a busy sandbox, because the idle slots lack their language.
    pub blocked: usize,
    /// Jobs that were published within the last second, and have started or ended.
    pub quick_starts: usize,
    pub has_running_job: bool,
}

impl Publishing {
    /// How many entries fit into a stream that has `entries`. None until it is half empty, which keeps claims large.
    pub fn refill(&self, entries: usize) -> usize {
        let length = (STREAM_FACTOR * self.limit).min(self.cap);
        if 2 * entries > length { 0 } else { length - entries }
    }

    /// How many of a lane's last published jobs the last count may have missed.
    pub fn uncounted(&self, entries: usize) -> usize {
        entries + UNCOUNTED_FACTOR * self.limit + self.judger.as_ref().map_or(0, |load| load.idle_slots)
    }

    /// What a lane may publish. Only a judge that chooses needs `users`: otherwise the dispatcher keeps its queue short.
    pub fn admission(&self, entries: usize, users: &[UserJobs]) -> Admission {
        match &self.judger {
            Some(load) => Admission::to_judger(FIRST_JOBS_FACTOR * self.limit, load.idle_slots, users),
            None => Admission::of_any(usize::MAX),
        }
        .at_most(self.refill(entries))
    }
}

/// The outbox rows that may leave a line now.
#[derive(Clone, Debug)]
pub struct Admission {
    /// Of all users together.
    pub rows: usize,
    rows_by_user: BTreeMap<FairTag, usize>,
    /// For a user who is not in `rows_by_user`.
    rows_of_newcomer: usize,
}

impl Admission {
    /// This many rows, of any users.
    pub fn of_any(rows: usize) -> Admission {
        Admission { rows, rows_by_user: BTreeMap::new(), rows_of_newcomer: usize::MAX }
    }

    /// Each user may have one waiting job, and more while jobs start quickly or slots are idle.
    ///
    /// A *first job* is the only waiting job of a user who has none running. Only those count towards `first_jobs_max`:
    /// the judger lets other users pass the further ones, so they can wait there for long.
    pub(crate) fn to_judger(first_jobs_max: usize, idle_slots: usize, users: &[UserJobs]) -> Admission {
        let spare_slots = idle_slots.saturating_sub(users.iter().map(|jobs| jobs.waiting).sum());
        let first_jobs = users.iter().filter(|jobs| jobs.waiting == 1 && !jobs.has_running_job).count();
        let rows_of_newcomer = 1 + spare_slots;
        let rows_of = |jobs: &UserJobs| {
            (rows_of_newcomer + jobs.quick_starts.min(QUICK_STARTS_MAX)).saturating_sub(jobs.waiting + jobs.blocked)
        };
        Admission {
            rows: first_jobs_max.saturating_sub(first_jobs) + spare_slots,
            rows_by_user: users.iter().map(|jobs| (jobs.user, rows_of(jobs))).collect(),
            rows_of_newcomer,
        }
    }

    /// The same, with at most this many rows in all.
    pub fn at_most(&self, rows: usize) -> Admission {
        Admission { rows: self.rows.min(rows), ..self.clone() }
    }

    /// Counts a row that leaves this queue.
    pub fn admit(&mut self, tag: FairTag) {
        let of_user = self.rows_by_user.entry(tag.user()).or_insert(self.rows_of_newcomer);
        *of_user = of_user.saturating_sub(1);
        self.rows = self.rows.saturating_sub(1);
    }

    pub(crate) fn allows(&self, tag: FairTag) -> bool {
        self.rows_by_user.get(&tag.user()) != Some(&0)
    }

    pub(crate) fn held_users(&self) -> impl Iterator<Item = FairTag> {
        self.rows_by_user.keys().copied().filter(|user| !self.allows(*user))
    }
}
