//! Flow control: how many jobs each lane may publish and send.
//!
//! * A *slot* runs one job at the judge.
//! * A *cap* is the most jobs at the judge, started or not. There is one for all lanes, and a lane may have its own.
//! * A lane's *reserve* is a number of jobs that the other lanes leave to it under the cap.
//! * The *limit* is how many waiting jobs the judge needs to keep its slots busy. It follows the judge's speed.
//!
//! JudgeDispatcher owns a [`Flow`], and tells it what happens to each job. It sends the [`Quota`] that results, and
//! passes [`Publishing`] to OutboxPoller. `docs/operating/fair-order.md` has the rules.
//!
//! This module applies the caps and reserves, which hold for any judge. One of two policies then decides which jobs
//! still wait, and how many may: `in_order` or `listing`.

mod admission;
mod count;
pub mod deferral;
pub mod faults;
mod gathering;
pub(crate) mod in_order;
mod jobs;
pub mod limit;
pub(crate) mod listing;
mod quota;
#[cfg(test)]
mod tests;
pub mod waiting_jobs;

use std::sync::Arc;
use std::time::Duration;

pub use self::admission::{Admission, Publishing};
pub use self::count::{Count, CountedJob};
use self::in_order::InOrder;
use self::jobs::{Jobs, State};
use self::limit::News;
pub use self::listing::{Listing, Uncounted, UserJobs};
use self::quota::LaneQuota;
pub use self::quota::Quota;
use crate::JudgeId;
use crate::controller::judge::{JudgeKind, Queue};
use crate::controller::report::SystemStatus;
use crate::controller::{ControllerModel, Time};

/// The cap, unless it is set or the judger has many slots.
pub const USUAL_CAP: usize = 512;
/// A cap that is not set is at least this many times the judger's slots, so that jobs can also wait there.
const CAP_PER_SLOT: usize = 2;
/// The jobs that count under every cap.
const AT_JUDGE: &[State] = &[State::Read, State::Queued, State::Blocked, State::Running];

/// The settings of flow control.
#[derive(Clone, Copy, Debug)]
pub struct Bounds {
    pub limit_min: usize,
    pub cap: Option<usize>,
}

impl Bounds {
    fn smallest_cap(self) -> usize {
        self.cap.unwrap_or(USUAL_CAP)
    }

    fn cap_for(self, judge: JudgeKind, queue: Queue<'_>) -> usize {
        let slots = match judge {
            // A stale report counts too, so that a judger that is late with its status is not starved.
            JudgeKind::Judger => queue.last_report().and_then(SystemStatus::slots).unwrap_or(0),
            JudgeKind::Heng => 0,
        };
        self.cap.unwrap_or(USUAL_CAP.max(slots.saturating_mul(CAP_PER_SLOT)))
    }
}

/// What an operator has set for a lane.
#[derive(Clone, Copy, Debug)]
pub struct LaneBounds<'a> {
    pub name: &'a str,
    pub cap: Option<usize>,
    pub reserve: usize,
}

/// What all replicas share, as it was read for a count.
#[derive(Clone, Copy, Debug)]
pub struct Shared<'a> {
    pub model: &'a ControllerModel,
    /// The judge's last status, however old.
    pub report: Option<&'a SystemStatus>,
    /// Those that are not paused.
    pub lanes: &'a [LaneBounds<'a>],
    pub replicas: usize,
}

#[derive(Clone, Debug)]
enum Policy {
    InOrder(InOrder),
    Listing(Arc<Listing>),
}

/// One replica's view of all jobs: PostgreSQL's last count, and the events that it has seen since.
#[derive(Debug)]
pub struct Flow {
    bounds: Bounds,
    jobs: Jobs,
    counted_at: Time,
    running_at_count: usize,
    cap: usize,
    limit: usize,
    gathering: Duration,
    policy: Policy,
    /// The other replicas' share of what was free at the count. They are assumed to send as many jobs.
    sent_elsewhere: usize,
    /// How many of the jobs that they have sent since the count have called back here, and so are in `jobs` now.
    seen_here: usize,
    /// Callbacks that are not yet in the shared model.
    news: Option<News>,
    /// The shortest time from reading an entry to the judge's response, since the news were last taken.
    new_send_time: Option<Duration>,
    send_time: Duration,
}

/// The events.
impl Flow {
    pub fn new(bounds: Bounds) -> Flow {
        Flow {
            bounds,
            jobs: Jobs::default(),
            counted_at: Time::default(),
            running_at_count: 0,
            cap: bounds.smallest_cap(),
            limit: bounds.limit_min,
            gathering: Duration::ZERO,
            policy: Policy::InOrder(InOrder::default()),
            sent_elsewhere: 0,
            seen_here: 0,
            news: None,
            new_send_time: None,
            send_time: Duration::ZERO,
        }
    }

    /// An entry was read from the lane's stream. It counts as a job from now on.
    pub fn read(&mut self, lane: &str) {
        self.cancel_probe();
        self.jobs.read(lane);
    }

    /// An entry that was read is sent as this attempt. `None`: it is dropped unsent.
    pub fn sent(&mut self, lane: &str, attempt: Option<JudgeId>) {
        self.jobs.sent(lane, attempt.map(|judge_id| judge_id.0));
    }

    /// The judge has accepted a job this long after its entry was read.
    pub fn accepted(&mut self, took: Duration) {
        self.new_send_time = Some(self.new_send_time.map_or(took, |shortest| shortest.min(took)));
    }

    pub fn refused(&mut self, judge_id: JudgeId) {
        self.jobs.advance(judge_id.0, State::Ended);
    }

    /// Callbacks to this replica have shown that jobs have started or ended.
    pub fn heard(&mut self, news: News, ended: &[JudgeId]) {
        for start in &news.starts {
            self.cancel_probe();
            if self.jobs.has(start.judge_id) {
                self.jobs.advance(start.judge_id, State::Running);
            } else if start.sent_at > self.counted_at {
                self.seen_here += 1;
                self.jobs.advance(start.judge_id, State::Running);
            }
        }
        for judge_id in ended {
            self.jobs.advance(judge_id.0, State::Ended);
        }
        self.news.get_or_insert_default().add(news);
    }

    /// What the shared model has yet to learn from this replica.
    pub fn take_news(&mut self) -> Option<News> {
        let news = self.news.take()?;
        self.send_time = self.new_send_time.take().unwrap_or(self.send_time);
        Some(News { running: self.running_at_count, send_time: self.send_time, cap: self.cap, ..news })
    }

    /// PostgreSQL is asked for a count. Its result will include all earlier events, and perhaps some later ones.
    pub fn begin_count(&mut self) {
        self.jobs.begin_count();
    }

    pub fn counted(&mut self, count: &Count, shared: Shared<'_>) {
        let Shared { model, report, lanes, replicas } = shared;
        let queue = match report {
            // While no callback arrives, the count cannot be compared with a report.
            Some(report) if model.callbacks.is_active() => Queue::Stale(report),
            _ => Queue::of(report, count.at),
        };
        self.cap = self.bounds.cap_for(JudgeKind::of(model, queue), queue);
        // Without updates nobody knows which jobs wait, so only the cap applies.
        let is_blind = !model.limit.has_updates() && !model.callbacks.is_active();
        let limit = if is_blind { self.cap } else { model.limit.size(count.at) };
        self.limit = limit.max(self.bounds.limit_min).min(self.cap);
        self.policy = self.enter_count(count, model, queue);
        self.gathering = gathering::pause(count, queue.fresh_report().and_then(SystemStatus::slots).unwrap_or(0));
        self.counted_at = count.at;
        self.running_at_count = self.jobs.running();

        self.sent_elsewhere = 0;
        self.seen_here = 0;
        let free = self.to_send(lanes).unreserved;
        self.sent_elsewhere = free - free.div_ceil(replicas.max(1));
    }

    /// Lets the policy that fits the queue give each job its state. That policy holds until the next count.
    fn enter_count(&mut self, count: &Count, model: &ControllerModel, queue: Queue<'_>) -> Policy {
        match queue {
            Queue::Jobs(report, waiting) => {
                let listing = Listing::counted(&mut self.jobs, count, report, waiting, self.limit);
                if self.limit < self.cap {
                    Policy::Listing(Arc::new(listing))
                } else {
                    // Any job under the cap may wait, so no user or lane needs a bound of its own.
                    Policy::InOrder(InOrder { slots: listing.slots, may_probe: false })
                }
            }
            Queue::Length(_) | Queue::Stale(_) | Queue::Unknown => {
                Policy::InOrder(InOrder::counted(&mut self.jobs, count, model, queue.fresh_report(), self.limit))
            }
        }
    }

    fn cancel_probe(&mut self) {
        if let Policy::InOrder(policy) = &mut self.policy {
            policy.may_probe = false;
        }
    }
}

/// The numbers.
impl Flow {
    pub fn limit(&self) -> usize {
        self.limit
    }

    /// How long the actors may gather work into one statement. It's zero unless many long jobs are running.
    pub fn gathering(&self) -> Duration {
        self.gathering
    }

    pub fn to_publish(&self) -> Publishing {
        Publishing { cap: self.cap, limit: self.limit, policy: self.policy.clone() }
    }

    /// How many entries this replica may read and send now. `lanes` are those that are not paused.
    pub fn to_send(&self, lanes: &[LaneBounds<'_>]) -> Quota {
        let total = self.free_under(self.cap, AT_JUDGE);
        let mut quota = Quota { total, unreserved: 0, lanes: lanes.iter().map(|lane| self.to_send_in(lane)).collect() };
        quota.unreserved = total.saturating_sub(quota.reserved());
        match &self.policy {
            Policy::InOrder(policy) => policy.restrict(&mut quota, self),
            Policy::Listing(policy) => policy.restrict(&mut quota, self, lanes),
        }
        quota
    }

    fn to_send_in(&self, lane: &LaneBounds<'_>) -> LaneQuota {
        let jobs = self.jobs.in_lane(lane.name, AT_JUDGE);
        // Delayed jobs will soon start together. They count only here, so that they hold up no other lane.
        let delayed = self.jobs.in_lane(lane.name, &[State::Delayed]);
        let total = lane.cap.unwrap_or(usize::MAX).saturating_sub(jobs + delayed);
        LaneQuota { total, reserved: lane.reserve.saturating_sub(jobs) }
    }

    /// What is left of `bound` beside all replicas' jobs in these states.
    fn free_under(&self, bound: usize, states: &[State]) -> usize {
        (bound + self.seen_here).saturating_sub(self.jobs.in_all(states) + self.sent_elsewhere)
    }
}
