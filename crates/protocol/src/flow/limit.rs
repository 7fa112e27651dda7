//! The in-flight limit: how many jobs may wait in the controller's queue, where no priority applies.
//!
//! The reserve of unstarted jobs only has to last from a job's start until the next job arrives. By Little's law that is the rate of
//! starts times this delay.

use std::collections::HashSet;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::controller::report::SystemStatus;
use crate::controller::{ControllerModel, Time, elapsed, is_recent};

/// A job that waits no longer than this has started at once. The reserve holds work for this long.
pub(super) const AT_ONCE: Duration = Duration::from_millis(150);
/// The rate of starts is averaged over this.
const SMOOTHING: Duration = Duration::from_millis(500);
/// After this long without an update, updates may be missing.
const PAUSE: Duration = Duration::from_secs(10);
/// A longer wait is not attributed to preparation.
const PREPARATION_MAX: Duration = Duration::from_secs(10);
/// This many more late starts than timely ones show that preparation takes longer.
const LATE_STARTS: u32 = 3;
/// After this many verdicts without an update the judgers are taken to send none.
const BARE_VERDICTS: u32 = 3;
/// When nothing starts, one more job is sent after a time between these.
const STALL_MIN: Duration = Duration::from_secs(2);
const STALL_MAX: Duration = Duration::from_secs(60);

/// The first callback of a job.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Start {
    /// Its attempt.
    pub judge_id: Uuid,
    /// When it was sent.
    pub sent_at: Time,
    /// From the answer to its POST until the callback.
    pub waited: Duration,
    /// From the last finish of any job until the callback; zero if the callback is a finish itself.
    pub since_finish: Duration,
}

/// What callbacks have shown since a replica last wrote the model.
#[derive(Clone, Debug, Default)]
pub struct News {
    /// An update arrived.
    pub has_update: bool,
    /// Verdicts that were their job's first callback. System errors are left out: a judger can fail before its first update.
    pub bare_verdicts: u32,
    /// The jobs that started.
    pub starts: Vec<Start>,
    /// [`Room::running`] at the replica's last count.
    pub running: usize,
}

/// The adaptive part of the limit.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Reserve {
    size: usize,
    /// Without further starts the size holds for this long.
    holds_for: Duration,
    starts_per_second: f64,
    /// When a job last started.
    pub started_at: Option<Time>,
    /// A judger unpacks the test data before its first update, and that is no queueing.
    preparation: Duration,
    late_starts: u32,
    /// The longest of the recent waits.
    usual_wait: Duration,
    update_at: Option<Time>,
    bare_verdicts: u32,
}

impl Reserve {
    /// Do judgers report the start of a job?
    pub fn has_updates(&self) -> bool {
        self.bare_verdicts < BARE_VERDICTS
    }

    fn size(&self, now: Time) -> usize {
        if is_recent(self.started_at, self.holds_for, now) { self.size } else { 1 }
    }

    /// Grows by one for each job that started at once, and never exceeds what the rate of starts needs.
    pub(crate) fn adapt(&mut self, news: &News, send_time: Duration, now: Time) {
        if news.has_update {
            (self.update_at, self.bare_verdicts) = (Some(now), 0);
        } else if !is_recent(self.update_at, PAUSE, now) {
            self.bare_verdicts = self.bare_verdicts.saturating_add(news.bare_verdicts);
        }
        let Some(longest) = news.starts.iter().map(|start| start.waited).max() else { return };
        self.usual_wait = longest.max(self.usual_wait / 2).min(STALL_MAX);
        news.starts.iter().for_each(|start| self.measure_preparation(start));

        // Preparation varies, and its estimate is the shortest seen.
        let no_wait = AT_ONCE + self.preparation * 5 / 4;
        let delay = no_wait + 2 * send_time;
        let span = self.started_at.map_or(PAUSE, |at| elapsed(at, now)).as_secs_f64().max(0.001);
        let weight = 1.0 - (-span / SMOOTHING.max(send_time + self.preparation).as_secs_f64()).exp();
        self.starts_per_second += weight * (news.starts.len() as f64 / span - self.starts_per_second);
        let needed = (self.starts_per_second * delay.as_secs_f64()) as usize + 1;
        let at_once = news.starts.iter().filter(|start| start.waited <= no_wait).count();
        self.size = needed.min(self.size(now) + at_once);
        (self.started_at, self.holds_for) = (Some(now), delay + 2 * SMOOTHING);
    }

    /// A job that waits in the queue starts right after another one's finish. If jobs keep calling back later than that, they were
    /// being prepared. No job is prepared for longer than it waits.
    fn measure_preparation(&mut self, start: &Start) {
        let is_late =
            start.waited.min(start.since_finish) > self.preparation + AT_ONCE / 2 && start.waited <= PREPARATION_MAX;
        self.late_starts = if is_late { self.late_starts + 1 } else { self.late_starts.saturating_sub(1) };
        if self.late_starts >= LATE_STARTS || start.waited < self.preparation {
            (self.preparation, self.late_starts) = (start.waited, 0);
        }
    }
}

/// The settings that bound the limit.
#[derive(Clone, Copy, Debug, Default)]
pub struct Bounds {
    /// The smallest reserve.
    pub reserve_min: usize,
    /// The most jobs at the controller, started or not.
    pub cap: usize,
}

impl ControllerModel {
    /// How many unstarted jobs the controller may have.
    pub fn limit(&self, bounds: Bounds, now: Time) -> usize {
        let is_blind = !self.reserve.has_updates() && !self.callbacks.is_active();
        if is_blind { bounds.cap } else { self.reserve.size(now).max(bounds.reserve_min).min(bounds.cap) }
    }

    /// Is it time for one job beyond the limit? The unstarted ones may be lost, and only the start of a later job can show that. The
    /// interval grows quickly, so judgers that are merely busy get few such jobs.
    fn is_stalled(&self, unstarted: &[Unstarted], now: Time) -> bool {
        let (Some(oldest), Some(newest)) = (unstarted.first(), unstarted.last()) else { return false };
        let since = self.reserve.started_at.filter(|at| *at <= now).map_or(oldest.sent_at, |at| at.max(oldest.sent_at));
        let patience =
            (3 * elapsed(since, newest.sent_at)).max(2 * self.reserve.usual_wait).clamp(STALL_MIN, STALL_MAX);
        elapsed(since.max(newest.sent_at), now) >= patience
    }
}

/// A job that was sent and has not started.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
pub struct Unstarted {
    /// Its attempt.
    pub judge_id: Uuid,
    /// When it was sent.
    pub sent_at: Time,
    /// When its POST ended.
    pub answered_at: Option<Time>,
}

/// Removes the jobs that had left the controller's queue at the time of the report.
fn keep_queued(unstarted: &mut Vec<Unstarted>, report: &SystemStatus) {
    let is_covered = |job: &Unstarted| job.answered_at.is_some_and(|at| at < report.at);
    if let Some(waiting) = &report.waiting {
        let is_missed = |job: &Unstarted| is_covered(job) || elapsed(job.sent_at, report.at) > STALL_MIN;
        unstarted.retain(|job| !is_missed(job) || waiting.queued.contains(&job.judge_id));
        return;
    }
    // Of the jobs that it had then, the controller's queue holds at most the newest `queued`.
    let mut gone = unstarted.iter().filter(|job| is_covered(job)).count().saturating_sub(report.queued);
    unstarted.retain(|job| {
        let is_gone = gone > 0 && is_covered(job);
        gone -= usize::from(is_gone);
        !is_gone
    });
}

/// How many more jobs one replica may send. It begins with PostgreSQL's count, and follows own sends and starts until the next count.
#[derive(Clone, Debug, Default)]
pub struct Room {
    limit: usize,
    /// Places that are free, or hold a job that is being prepared. Jobs for them do not queue, so they come on top of the limit.
    idle: usize,
    /// Jobs that were known to have left the controller's queue, and had not finished.
    pub running: usize,
    unstarted: HashSet<Uuid>,
    /// Jobs that have made room already.
    released: HashSet<Uuid>,
    counted_at: Time,
    /// Nothing starts: one job may go beyond the limit.
    has_probe: bool,
}

impl Room {
    /// This replica's part of what `limit` leaves. `unstarted` is sorted, oldest first; `in_flight` includes them.
    pub fn new(
        model: &ControllerModel,
        limit: usize,
        mut unstarted: Vec<Unstarted>,
        in_flight: usize,
        report: Option<&SystemStatus>,
        replicas: usize,
        now: Time,
    ) -> Room {
        let report = report.filter(|report| report.is_fresh(now) && !model.callbacks.is_active());
        let waiting = report.and_then(|report| report.waiting.as_ref());
        let is_blocked = |job: &mut Unstarted| waiting.is_some_and(|waiting| waiting.blocked.contains(&job.judge_id));
        let blocked = unstarted.extract_if(.., is_blocked).count();
        if let Some(report) = report {
            keep_queued(&mut unstarted, report);
        }
        let running = in_flight.saturating_sub(unstarted.len() + blocked);
        // A reserve of more than one job already stands for jobs that are being prepared.
        let estimate = || (model.places.to_fill(running, now) + 1).saturating_sub(limit);
        let places = report.and_then(SystemStatus::slots).unwrap_or_else(estimate);
        let idle = places.saturating_sub(running).div_ceil(replicas.max(1));
        let limit = limit.min(unstarted.len()) + limit.saturating_sub(unstarted.len()).div_ceil(replicas.max(1));
        // A longer queue holds jobs of other clients, and says nothing about ours.
        let are_queued = report.is_some_and(|report| (1..=unstarted.len()).contains(&report.queued));
        let has_probe = waiting.is_none() && !are_queued && model.is_stalled(&unstarted, now);
        Room {
            limit,
            idle,
            running,
            unstarted: unstarted.iter().map(|job| job.judge_id).collect(),
            released: HashSet::new(),
            counted_at: now,
            has_probe,
        }
    }

    /// How many jobs may be sent now, if `kept` places are to stay free.
    pub fn free(&self, kept: usize) -> usize {
        self.limit
            .saturating_add(self.idle)
            .saturating_sub(self.unstarted.len() + kept)
            .max(usize::from(self.has_probe))
    }

    /// Whether this job is believed to wait for the next free slot.
    pub fn is_queued(&self, judge_id: Uuid) -> bool {
        self.unstarted.contains(&judge_id)
    }

    /// All jobs that are believed to wait for the next free slot.
    pub fn queued(&self) -> impl Iterator<Item = Uuid> {
        self.unstarted.iter().copied()
    }

    /// This replica sends a job.
    pub fn sent(&mut self, judge_id: Uuid) {
        self.has_probe = false;
        self.unstarted.insert(judge_id);
    }

    /// A job does not wait in the controller's queue. Returns whether it was believed to.
    pub fn release(&mut self, judge_id: Uuid) -> bool {
        self.released.insert(judge_id);
        self.unstarted.remove(&judge_id)
    }

    /// Jobs have finished. While places are idle, a start only fills one of them, and it is the finish that makes room.
    pub fn finished(&mut self, jobs: usize) {
        if self.idle > 0 {
            self.idle += jobs;
        }
    }

    /// A job has started. If another replica sent it since the count, its place passes to this one.
    pub fn started(&mut self, start: &Start) {
        self.has_probe = false;
        // Any other job was counted as running already.
        if self.unstarted.contains(&start.judge_id) || start.sent_at > self.counted_at {
            self.idle = self.idle.saturating_sub(1);
        }
        if !self.released.contains(&start.judge_id) && !self.release(start.judge_id) && start.sent_at > self.counted_at
        {
            self.limit += 1;
        }
    }
}
