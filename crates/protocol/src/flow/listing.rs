//! The policy for a judge that lists its jobs, and chooses among them.
//!
//! A waiting job delays nobody there, so the judger should have one of each user. Publishing is therefore bounded for
//! each user. Sending has only a wide bound: each lane's waiting jobs number at most `limit + idle slots + cap / 4`.
//!
//! The caps apply first. A delayed job counts only under its lane's cap, and a stuck one under none. The size of a
//! lane's stream also bounds publishing.
//!
//! When a user's jobs start in quick succession, a few more of them may wait at the judger to keep every slot busy.
//! They don't delay anyone else, because the judger picks the next job by user.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use uuid::Uuid;

use super::jobs::{Jobs, State};
use super::waiting_jobs::WaitingJobs;
use super::{Admission, Count, CountedJob, Flow, LaneBounds, Quota};
use crate::controller::Time;
use crate::controller::report::SystemStatus;
use crate::fair_order::{FairTag, Line};

/// Beyond the limit, one lane's waiting jobs may take the cap divided by this. Admission normally keeps them far
/// below that, unless many users' quick jobs turn slow.
const LANE_DIVISOR: usize = 4;
/// In a lane, this many times the limit may be first jobs. The limit covers the time that a job needs from the stream
/// to the judger, and a job from the outbox needs about twice as long.
const FIRST_JOBS_FACTOR: usize = 2;
/// This many times the limit may have left a stream since the last count.
const UNCOUNTED_FACTOR: usize = 8;
/// A job that was published this long before a count may still be one of the [quick starts](UserJobs::quick_starts).
const QUICK_START_TIME: Duration = Duration::from_secs(1);
/// The most further waiting jobs that a user can earn by quick starts. They stay in the judger if that user's jobs turn
/// slow, so they must be a small part of the cap.
pub(crate) const QUICK_STARTS_MAX: usize = 32;

/// The judger's jobs and slots at the last count.
#[derive(Debug, Default)]
pub struct Listing {
    pub queued: Vec<Uuid>,
    /// With their users.
    pub blocked: BTreeMap<Uuid, FairTag>,
    /// With the delayed jobs, because neither kind may hold up its user's others.
    pub stuck: Vec<Uuid>,
    /// By lane, the users who have a running job.
    pub active_users: BTreeMap<String, BTreeSet<FairTag>>,
    pub(super) slots: usize,
    idle_slots: usize,
    limit: usize,
    counted_at: Time,
}

/// How many of a lane's last published jobs a count may have missed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Uncounted {
    pub jobs: usize,
    /// Idle slots let up to this many more through, but no more than were published after `since`.
    pub further_jobs: usize,
    pub since: Time,
}

/// What has become of one user's latest turns in a lane. Stuck and delayed jobs are left out.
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

impl Listing {
    /// Enters a count into `jobs`. `report` must be fresh.
    pub(super) fn counted(
        jobs: &mut Jobs,
        count: &Count,
        report: &SystemStatus,
        waiting: &WaitingJobs,
        limit: usize,
    ) -> Listing {
        let state_of = |job: &CountedJob| {
            let may_be_queued = waiting.queued.contains(&job.judge_id) || !job.has_arrived_before(report.at);
            if waiting.is_stuck(job.judge_id) {
                State::Stuck
            } else if waiting.delayed.contains(&job.judge_id) {
                State::Delayed
            } else if !job.has_started && waiting.blocked.contains(&job.judge_id) {
                State::Blocked
            } else if job.is_unstarted(count.at) && may_be_queued {
                State::Queued
            } else {
                State::Running
            }
        };
        jobs.counted(count, state_of);
        let slots = report.capacity();
        let idle_slots = slots.saturating_sub(jobs.running());
        let mut listing = Listing { slots, idle_slots, limit, counted_at: count.at, ..Listing::default() };
        for job in &count.jobs {
            match state_of(job) {
                State::Queued => listing.queued.push(job.judge_id),
                State::Blocked => drop(listing.blocked.insert(job.judge_id, job.user)),
                State::Stuck | State::Delayed => listing.stuck.push(job.judge_id),
                State::Running => drop(listing.active_users.entry(job.lane.clone()).or_default().insert(job.user)),
                State::Read | State::Ended => {}
            }
        }
        listing
    }

    /// Lowers the quota that the caps allow.
    pub(super) fn restrict(&self, quota: &mut Quota, flow: &Flow, lanes: &[LaneBounds<'_>]) {
        let idle_slots = self.slots.saturating_sub(flow.jobs.running());
        let waiting_max = self.limit + idle_slots + flow.cap / LANE_DIVISOR;
        for (lane, quota) in lanes.iter().zip(&mut quota.lanes) {
            let waiting = flow.jobs.in_lane(lane.name, &[State::Read, State::Queued, State::Blocked]);
            quota.total = quota.total.min(waiting_max.saturating_sub(waiting));
        }
    }

    /// For a lane whose stream has `entries`.
    pub fn uncounted(&self, entries: usize) -> Uncounted {
        Uncounted {
            jobs: entries + UNCOUNTED_FACTOR * self.limit,
            further_jobs: self.idle_slots,
            since: self.counted_at - QUICK_START_TIME,
        }
    }

    /// The listed jobs on which the admission of this line depends. A blocked job holds back only its own user.
    pub fn affecting(&self, line: &Line) -> Vec<Uuid> {
        let blocked = self.blocked.iter().filter(|(_, user)| line.has_user(**user)).map(|(id, _)| id);
        self.queued.iter().chain(blocked).copied().collect()
    }

    pub(super) fn admission(&self, users: &[UserJobs]) -> Admission {
        Admission::to_judger(FIRST_JOBS_FACTOR * self.limit, self.idle_slots, users)
    }
}

impl Admission {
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
}
