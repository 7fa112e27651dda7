//! How many jobs the dispatcher may send: PostgreSQL's last count, adjusted for this process's later POSTs and
//! callbacks.
//!
//! Two bounds apply. The *cap* is configured, and bounds all jobs at the judge. The *limit* adapts to the judge's
//! speed, and bounds the jobs that have not started. The *model* is what all replicas know about the judge.

pub(crate) mod admission;
mod count;
pub mod limit;
pub mod places;
mod quota;
#[cfg(test)]
mod tests;
pub mod waiting_jobs;

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::time::Duration;

use uuid::Uuid;

pub use self::admission::{Admission, JudgerLoad, Publishing, UserJobs};
pub use self::count::{Count, CountedJob};
use self::limit::{Bounds, News, Room, Start, Unstarted};
use self::quota::LanePlaces;
pub use self::quota::Quota;
use self::waiting_jobs::WaitingJobs;
use crate::JudgeId;
use crate::controller::ControllerModel;
use crate::controller::report::SystemStatus;

/// The most job starts that are kept while PostgreSQL is unavailable. The next count includes the dropped ones.
const STARTS_MAX: usize = 20_000;
/// A lane stops once jobs that wait for their language take this part of the global cap, so that other lanes go on.
const BLOCKED_PART: usize = 4;
/// A lane's jobs that are queued in the judger may exceed the limit by this part of the global cap. OutboxPoller
/// normally admits far fewer, and those must not wait in the stream, where the judger cannot choose among them.
const QUEUED_PART: usize = 4;

/// The dispatcher's view of lanes and jobs.
#[derive(Debug, Default)]
pub struct Flow {
    bounds: Bounds,
    /// The limit on unstarted jobs, as last read.
    limit: usize,
    replicas: usize,
    /// `ended` and `taken` when the last count began.
    before_count: (i64, HashMap<String, Taken>),
    /// Jobs in flight by lane, as counted.
    counted: HashMap<String, i64>,
    /// By stream: entries that were read here and are not in that count.
    taken: HashMap<String, Taken>,
    /// Attempts that ended here since that count.
    ended: i64,
    /// The free places under the limit on unstarted jobs; none while only the cap applies.
    room: Option<Room>,
    /// `None` unless the judge lists its jobs and chooses among them.
    judger: Option<JudgerLoad>,
    /// The stream of each job that had not started at the count, or was sent since.
    streams: HashMap<Uuid, String>,
    /// Jobs that were sent or rejected since `room` was last brought up to date. They wait here, because a count that
    /// is under way may or may not include them.
    changes: Vec<JobChange>,
    /// Jobs that started since `room` was last brought up to date.
    starts: Vec<Start>,
    /// Callbacks that are not yet in the model; `None` if there were none.
    news: Option<News>,
    /// The shortest time from reading an entry to the judge's answer, since the model was last written.
    shortest_send_time: Option<Duration>,
    /// The send time that was last written to the model.
    written_send_time: Duration,
}

/// What happened to a job of this replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum JobChange {
    Sent(JudgeId),
    Rejected(JudgeId),
}

/// The entries of one stream that this replica has read, without and with an attempt. They count from when they are
/// read: the next pass may come before their attempts begin.
#[derive(Clone, Copy, Debug, Default)]
struct Taken {
    unbegun: i64,
    begun: i64,
}

/// What an operator has set for a lane.
#[derive(Clone, Copy, Debug)]
pub struct LaneBounds<'a> {
    pub name: &'a str,
    pub cap: Option<usize>,
    pub reserve: usize,
}

impl Flow {
    pub fn new(bounds: Bounds) -> Flow {
        Flow { bounds, ..Flow::default() }
    }

    /// Counts an entry that was read from this stream.
    pub fn read(&mut self, stream: &str) {
        self.taken.entry(stream.to_owned()).or_default().unbegun += 1;
    }

    /// Notes the attempt of an entry that was read, or that the entry gets none.
    pub fn sent(&mut self, stream: &str, attempt: Option<JudgeId>) {
        if let Some(taken) = self.taken.get_mut(stream) {
            taken.unbegun -= 1;
            taken.begun += i64::from(attempt.is_some());
        }
        self.streams.extend(attempt.map(|judge_id| (judge_id.0, stream.to_owned())));
        self.changes.extend(attempt.map(JobChange::Sent));
    }

    /// Notes that a job reached the judge this long after its entry was read.
    pub fn accepted(&mut self, took: Duration) {
        self.shortest_send_time = Some(self.shortest_send_time.map_or(took, |shortest| shortest.min(took)));
    }

    /// Returns the news and the send time for the model, and starts a new measurement. Without a new one, the last time stays.
    pub fn take_news(&mut self) -> Option<(News, Duration)> {
        let mut news = self.news.take()?;
        news.running = self.room.as_ref().map_or(0, |room| room.running);
        if let Some(shortest) = self.shortest_send_time.take() {
            self.written_send_time = shortest;
        }
        Some((news, self.written_send_time))
    }

    /// Frees the place of a job that the judge did not take.
    pub fn refused(&mut self, judge_id: JudgeId) {
        self.changes.push(JobChange::Rejected(judge_id));
        self.ended += 1;
    }

    /// Notes what callbacks have reported, and how many attempts they have ended.
    pub fn heard(&mut self, news: News, ended: &[JudgeId]) {
        let ended = ended.len();
        self.ended += i64::try_from(ended).unwrap_or_default();
        if let Some(room) = &mut self.room {
            room.finished(ended);
        }
        let all = self.news.get_or_insert_default();
        all.has_update |= news.has_update;
        all.bare_verdicts = all.bare_verdicts.saturating_add(news.bare_verdicts);
        if self.starts.len() < STARTS_MAX {
            self.starts.extend(&news.starts);
            all.starts.extend(news.starts);
        }
    }

    /// The free places of one lane. `cap` is the global cap.
    fn places_of(&self, lane: &LaneBounds<'_>, cap: usize) -> LanePlaces {
        let stream = lane.name;
        let taken = self.taken.get(stream).copied().unwrap_or_default();
        let jobs = self.counted.get(lane.name).copied().unwrap_or(0) + taken.unbegun + taken.begun;
        let mut places = LanePlaces {
            under_cap: lane.cap.map_or(cap, |own| own.saturating_sub(positive(jobs))),
            kept: lane.reserve.saturating_sub(positive(jobs)),
            own_queue: 0,
        };
        if let (Some(room), Some(JudgerLoad { waiting, .. })) = (&self.room, &self.judger) {
            let own_jobs = || self.streams.iter().filter(|(_, key)| *key == stream).map(|(judge_id, _)| *judge_id);
            let queued = own_jobs().filter(|judge_id| room.is_queued(*judge_id)).count() + positive(taken.unbegun);
            let limit = self.limit + cap / QUEUED_PART;
            places.own_queue = limit.saturating_sub(queued).div_ceil(self.replicas.max(1));
            if own_jobs().filter(|judge_id| waiting.blocked.contains(judge_id)).count() > cap / BLOCKED_PART {
                places.under_cap = 0;
            }
        }
        places
    }

    /// Were jobs of any replica in flight at the last count?
    pub fn has_jobs(&self) -> bool {
        self.counted.values().any(|count| *count > 0)
    }
}

fn positive(count: i64) -> usize {
    usize::try_from(count).unwrap_or(0)
}

impl Flow {
    /// The result of a count includes all earlier changes. Changes during the count stay counted here.
    pub fn begin_count(&mut self) {
        self.catch_up();
        self.before_count = (self.ended, self.taken.clone());
    }

    pub fn counted(&mut self, count: &Count, model: &ControllerModel, report: Option<&SystemStatus>, replicas: usize) {
        self.limit = model.limit(self.bounds, count.at);
        self.replicas = replicas;
        let is_limited = self.limit < self.bounds.cap;
        let current = report.filter(|report| report.is_fresh(count.at) && !model.callbacks.is_active());
        let waiting = current.and_then(|report| report.waiting.clone());
        // Only where jobs start in order does a start show that all earlier ones have left the queue.
        let unstarted = count.unstarted(model.started_until.filter(|_| waiting.is_none()));
        let unstarted = unstarted
            .into_iter()
            .map(|job| Unstarted { judge_id: job.judge_id, sent_at: job.sent_at, answered_at: job.answered_at })
            .collect();
        let (ended, taken) = std::mem::take(&mut self.before_count);
        self.ended -= ended;
        for (stream, taken) in taken {
            self.taken.entry(stream).or_default().begun -= taken.begun;
        }
        self.room =
            is_limited.then(|| Room::new(model, self.limit, unstarted, count.jobs.len(), report, replicas, count.at));
        self.streams.retain(|judge_id, _| self.changes.contains(&JobChange::Sent(JudgeId(*judge_id))));
        self.counted.clear();
        let mut active_users = BTreeMap::<String, BTreeSet<_>>::new();
        for job in &count.jobs {
            *self.counted.entry(job.lane.clone()).or_default() += 1;
            if job.has_started {
                active_users.entry(job.lane.clone()).or_default().insert(job.user);
            } else {
                self.streams.insert(job.judge_id, job.lane.clone());
            }
        }
        let slots = current.and_then(|report| report.slots()).unwrap_or(0);
        self.judger = self.room.as_ref().zip(waiting).map(|(room, waiting)| JudgerLoad {
            waiting: WaitingJobs { queued: room.queued().collect(), ..waiting },
            active_users,
            idle_slots: slots.saturating_sub(room.running),
        });
    }

    /// Applies this replica's POSTs and the observed starts to `room`.
    fn catch_up(&mut self) {
        let changes = std::mem::take(&mut self.changes);
        let starts = std::mem::take(&mut self.starts);
        let Some(room) = &mut self.room else { return };
        for change in changes {
            match change {
                JobChange::Sent(judge_id) => room.sent(judge_id.0),
                JobChange::Rejected(judge_id) => {
                    room.release(judge_id.0);
                }
            }
        }
        starts.iter().for_each(|start| room.started(start));
    }

    /// The limit on unstarted jobs.
    pub fn limit(&self) -> usize {
        self.limit
    }

    pub fn to_publish(&self) -> Publishing {
        Publishing { cap: self.bounds.cap, limit: self.limit.max(self.bounds.reserve_min), judger: self.judger.clone() }
    }

    /// The free slots for these lanes. Finished jobs are not tracked per lane, so a lane with its own cap regains their
    /// slots only at the next count.
    pub fn to_send(&mut self, lanes: &[LaneBounds<'_>]) -> Quota {
        self.catch_up();
        let cap = self.bounds.cap;
        let unbegun: i64 = self.taken.values().map(|taken| taken.unbegun).sum();
        let begun: i64 = self.taken.values().map(|taken| taken.begun).sum();
        let under_cap = cap.saturating_sub(positive(self.counted.values().sum::<i64>() + unbegun + begun - self.ended));
        let under_limit =
            |kept| self.room.as_ref().map_or(cap, |room| room.free(kept).saturating_sub(positive(unbegun)));
        let lanes: Vec<LanePlaces> = lanes.iter().map(|lane| self.places_of(lane, cap)).collect();
        let kept: usize = lanes.iter().map(|lane| lane.kept).sum();
        let own_queues: usize = lanes.iter().map(|lane| lane.own_queue).sum();
        let replicas = self.replicas.max(1);
        Quota {
            total: under_limit(0).saturating_add(own_queues).min(under_cap.div_ceil(replicas)),
            under_limit: under_limit(0),
            // Lane reserves keep the same part of the limit free as of the cap.
            common_under_limit: under_limit(kept * self.limit / cap / replicas),
            common_under_cap: under_cap.saturating_sub(kept),
            lanes,
        }
    }
}
