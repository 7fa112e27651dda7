//! How many jobs the dispatcher may send: PostgreSQL's last count, adjusted for this process's later POSTs and
//! callbacks.
//!
//! Two bounds apply. The *cap* is configured, and bounds all jobs at the judge. The *limit* adapts to the judge's
//! speed, and bounds the jobs that have not started. The *model* is what all replicas know about the judge.

use std::collections::HashMap;
use std::time::Duration;

use judge_relay_base::telemetry::METRICS;
use judge_relay_protocol::controller::limit::{News, Room, Start};
use judge_relay_protocol::controller::waiting_jobs::WaitingJobs;
use judge_relay_protocol::controller::{ControllerModel, Time};
use judge_relay_protocol::fair_order::JudgerLoad;
use judge_relay_protocol::{Destination, JudgeId};
use judge_relay_store::StoreResult;
use judge_relay_store::db::clock::DatabaseClock;
use judge_relay_store::delivery::controller::{self, CurrentModel, in_flight};
use judge_relay_store::delivery::instances;
use judge_relay_store::delivery::lanes::{self, Lane};
use judge_relay_supervision::rest_after;
use tokio::time::Instant;
use uuid::Uuid;

use super::DispatcherState;
use super::free_places::{FreePlaces, LanePlaces};

/// Lanes, model and counts are read this often; half as often while only the cap applies, which does not adapt.
const REFRESH: Duration = Duration::from_millis(250);
/// The maximum age of a count. Only counting reveals the jobs that other replicas send and finish.
const COUNT_AGE_MAX: Duration = Duration::from_secs(10);
/// The most job starts that are kept while PostgreSQL is unavailable. The next count includes the dropped ones.
const STARTS_MAX: usize = 20_000;
/// A lane stops once jobs that wait for their language take this part of the global cap, so that other lanes go on.
const BLOCKED_PART: usize = 4;
/// A lane's jobs that are queued in the judger may exceed the limit by this part of the global cap. OutboxPoller
/// normally admits far fewer, and those must not wait in the stream, where the judger cannot choose among them.
const QUEUED_PART: usize = 4;

/// The dispatcher's view of lanes and jobs.
#[derive(Debug, Default)]
pub(super) struct Capacity {
    pub(super) lanes: Vec<Lane>,
    /// The limit on unstarted jobs, as last read.
    pub(super) limit: usize,
    pub(super) database_clock: Option<DatabaseClock>,
    replicas: usize,
    refresh_at: Option<Instant>,
    count_at: Option<Instant>,
    /// Jobs in flight by lane, as counted.
    counted: HashMap<String, i64>,
    /// By stream: entries that were read here and are not in that count.
    taken: HashMap<String, Taken>,
    /// Attempts that ended here since that count.
    ended: i64,
    /// The free places under the limit on unstarted jobs; none while only the cap applies.
    room: Option<Room>,
    /// `None` unless the judge lists its jobs and chooses among them.
    pub(super) judger: Option<JudgerLoad>,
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

impl Capacity {
    /// Counts an entry that was read from this stream.
    pub(super) fn take(&mut self, stream: &str) {
        self.taken.entry(stream.to_owned()).or_default().unbegun += 1;
    }

    /// Notes the attempt of an entry that was read, or that the entry gets none.
    pub(super) fn begun(&mut self, stream: &str, attempt: Option<JudgeId>) {
        if let Some(taken) = self.taken.get_mut(stream) {
            taken.unbegun -= 1;
            taken.begun += i64::from(attempt.is_some());
        }
        self.streams.extend(attempt.map(|judge_id| (judge_id.0, stream.to_owned())));
        self.changes.extend(attempt.map(JobChange::Sent));
    }

    /// Notes that a job reached the judge this long after its entry was read.
    pub(super) fn accepted(&mut self, took: Duration) {
        self.shortest_send_time = Some(self.shortest_send_time.map_or(took, |shortest| shortest.min(took)));
    }

    /// Returns the send time for the model, and starts a new measurement. Without a new one, the last time stays.
    fn take_send_time(&mut self) -> Duration {
        if let Some(shortest) = self.shortest_send_time.take() {
            self.written_send_time = shortest;
        }
        self.written_send_time
    }

    /// Frees the place of a job that the judge did not take.
    pub(super) fn rejected(&mut self, judge_id: JudgeId) {
        self.changes.push(JobChange::Rejected(judge_id));
        self.ended += 1;
    }

    /// Notes what callbacks have reported, and how many attempts they have ended.
    pub(super) fn note_callbacks(&mut self, news: News, ended: usize) {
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
    fn places_of(&self, lane: &Lane, stream: &str, cap: usize) -> LanePlaces {
        let taken = self.taken.get(stream).copied().unwrap_or_default();
        let jobs = self.counted.get(&lane.name).copied().unwrap_or(0) + taken.unbegun + taken.begun;
        let mut places = LanePlaces {
            under_cap: lane.in_flight_cap.map_or(cap, |own| positive(i64::from(own) - jobs)),
            kept: positive(i64::from(lane.reserve) - jobs),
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
    pub(super) fn has_jobs(&self) -> bool {
        self.counted.values().any(|count| *count > 0)
    }
}

fn positive(count: i64) -> usize {
    usize::try_from(count).unwrap_or(0)
}

impl DispatcherState {
    /// Stores what callbacks have shown in the model, then rereads the model, lanes and counts if they are due.
    pub(super) async fn refresh(&self) -> StoreResult<()> {
        if self.capacity.borrow().refresh_at.is_some_and(|at| Instant::now() < at) {
            return Ok(());
        }
        let pool = &self.engine.pool;
        let (CurrentModel { model, now }, lanes, alive, clock) =
            tokio::try_join!(self.sync_model(), lanes::list(pool), instances::alive(pool), DatabaseClock::read(pool))?;
        let limit = model.limit(self.engine.config.pace.in_flight, now);
        self.capacity.borrow_mut().database_clock = Some(clock);
        let had_jobs = self.capacity.borrow().has_jobs();
        self.count(&model, limit, alive.len(), now).await?;
        self.faults.borrow_mut().follow(&model);
        self.capacity.borrow_mut().limit = limit;
        self.report_status();
        let mut capacity = self.capacity.borrow_mut();
        if capacity.has_jobs() && !had_jobs {
            self.engine.addresses.reconciler.wake();
        }
        METRICS.controller_clock_offset_seconds.set(self.controller.clock_offset_ms() as f64 / 1000.0);
        METRICS.controller_unstarted_limit.set(limit as f64);
        for lane in &lanes {
            METRICS
                .attempts_in_flight
                .with_label_values(&[&lane.name])
                .set(capacity.counted.get(&lane.name).copied().unwrap_or(0));
        }
        let rest = if capacity.room.is_some() { REFRESH } else { 2 * REFRESH };
        capacity.lanes = lanes;
        capacity.replicas = alive.len();
        capacity.refresh_at = Some(Instant::now() + rest);
        Ok(())
    }

    /// Writes the news of callbacks to the model, if there are any. Returns the model and PostgreSQL's time.
    async fn sync_model(&self) -> StoreResult<CurrentModel> {
        let news = self.capacity.borrow_mut().news.take();
        let Some(mut news) = news else {
            return controller::read(&self.engine.pool).await;
        };
        news.running = self.capacity.borrow().room.as_ref().map_or(0, |room| room.running);
        let send_time = self.capacity.borrow_mut().take_send_time();
        controller::change(&self.engine.pool, |model, now| {
            model.hear(&news, send_time, now);
            CurrentModel { model: model.clone(), now }
        })
        .await
    }

    /// Counts the jobs of all replicas in PostgreSQL, if a count is due.
    async fn count(&self, model: &ControllerModel, limit: usize, replicas: usize, now: Time) -> StoreResult<()> {
        let engine = &self.engine;
        if self.capacity.borrow().count_at.is_some_and(|at| Instant::now() < at) {
            return Ok(());
        }
        let is_limited = limit < engine.config.pace.in_flight.cap;
        let report = if is_limited && (model.is_judger || engine.config.controller.observer.is_some()) {
            controller::report(&engine.pool).await?
        } else {
            None
        };
        let current = report.as_ref().filter(|report| report.is_fresh(now) && !model.callbacks.is_active());
        let waiting = current.and_then(|report| report.waiting.clone());
        // Only where jobs start in order does a start show that all earlier ones have left the queue.
        let started_until = model.started_until.filter(|_| waiting.is_none());
        // The query's result includes all earlier changes. Changes during the query stay counted here.
        self.catch_up();
        let ended = self.capacity.borrow().ended;
        let taken = self.capacity.borrow().taken.clone();
        let began = Instant::now();
        let jobs = in_flight::count(&engine.pool, is_limited, started_until).await?;
        let mut capacity = self.capacity.borrow_mut();
        capacity.ended -= ended;
        for (stream, taken) in taken {
            capacity.taken.entry(stream).or_default().begun -= taken.begun;
        }
        let all = usize::try_from(jobs.lanes.values().sum::<i64>()).unwrap_or_default();
        capacity.room =
            is_limited.then(|| Room::new(model, limit, jobs.unstarted, all, report.as_ref(), replicas, jobs.at));
        capacity.counted = jobs.lanes;
        let slots = current.and_then(|report| report.slots()).unwrap_or(0);
        capacity.judger = capacity.room.as_ref().zip(waiting).map(|(room, waiting)| JudgerLoad {
            waiting: WaitingJobs { queued: room.queued().collect(), ..waiting },
            active_users: jobs.active_users,
            idle_slots: slots.saturating_sub(room.running),
        });
        let Capacity { streams, changes, .. } = &mut *capacity;
        streams.retain(|judge_id, _| changes.contains(&JobChange::Sent(JudgeId(*judge_id))));
        let stream_of = |lane: String| engine.streams.key(&Destination::of_lane(&lane));
        streams.extend(jobs.lane_of.into_iter().map(|(judge_id, lane)| (judge_id, stream_of(lane))));
        capacity.count_at = Some(Instant::now() + rest_after(began.elapsed()).min(COUNT_AGE_MAX));
        Ok(())
    }

    /// Applies this replica's POSTs and the observed starts to `room`.
    fn catch_up(&self) {
        let mut capacity = self.capacity.borrow_mut();
        let changes = std::mem::take(&mut capacity.changes);
        let starts = std::mem::take(&mut capacity.starts);
        let Some(room) = &mut capacity.room else { return };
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

    /// The free slots for these lanes. Finished jobs are not tracked per lane, so a lane with its own cap regains their
    /// slots only at the next count.
    pub(super) fn places(&self, lanes: &[Lane]) -> FreePlaces {
        self.catch_up();
        let capacity = self.capacity.borrow();
        let cap = self.engine.config.pace.in_flight.cap;
        let unbegun: i64 = capacity.taken.values().map(|taken| taken.unbegun).sum();
        let begun: i64 = capacity.taken.values().map(|taken| taken.begun).sum();
        let under_cap =
            cap.saturating_sub(positive(capacity.counted.values().sum::<i64>() + unbegun + begun - capacity.ended));
        let under_limit =
            |kept| capacity.room.as_ref().map_or(cap, |room| room.free(kept).saturating_sub(positive(unbegun)));
        let lanes: Vec<LanePlaces> =
            lanes.iter().map(|lane| capacity.places_of(lane, &self.key_of(lane), cap)).collect();
        let kept: usize = lanes.iter().map(|lane| lane.kept).sum();
        let own_queues: usize = lanes.iter().map(|lane| lane.own_queue).sum();
        let replicas = capacity.replicas.max(1);
        FreePlaces {
            total: under_limit(0).saturating_add(own_queues).min(under_cap.div_ceil(replicas)),
            under_limit: under_limit(0),
            // Lane reserves keep the same part of the limit free as of the cap.
            common_under_limit: under_limit(kept * capacity.limit / cap / replicas),
            common_under_cap: under_cap.saturating_sub(kept),
            lanes,
        }
    }
}
