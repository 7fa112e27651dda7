//! Replicas that feed a simulated judge from an endless backlog. A step that waits for a store takes one tick, so
//! counts, POSTs and hints overlap.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use uuid::Uuid;

use super::judge::{Callback, Job, Judge};
use super::{Case, Kind};
use crate::JudgeId;
use crate::controller::report::SystemStatus;
use crate::controller::{ControllerModel, Time, elapsed};
use crate::fair_order::FairTag;
use crate::flow::limit::{News, Start};
use crate::flow::{Count, CountedJob, Flow, Publishing, Shared, UserJobs};
use crate::random::Random;
use crate::shares::Turns;

const WEIGHTS: [u32; 2] = [8, 4];
const SECOND: Duration = Duration::from_secs(1);
/// Reconciler closes the attempt of a lost job after this time.
const LOST_AFTER: Duration = Duration::from_secs(10);

/// What the judge did in the second half of the time. The largest numbers of jobs are of the whole time.
#[derive(Debug, Default)]
pub struct Figures {
    pub busy_share: f64,
    pub mean_queue: f64,
    pub longest_queue: usize,
    /// Without those that cannot start.
    pub most_jobs: usize,
    pub most_jobs_by_lane: [usize; 2],
    pub fewest_starts_of_a_user: usize,
    pub starts: usize,
}

struct Replica {
    flow: Flow,
    /// What its OutboxPoller was last told.
    publishing: Publishing,
    published_at: Time,
    turns: Turns,
    /// Entries that it has read, and sends in the next tick.
    read: Vec<Job>,
    hints: Vec<(News, Vec<JudgeId>)>,
    count: Count,
}

#[derive(Default)]
struct Lane {
    /// The users, in the order of their turns.
    line: VecDeque<FairTag>,
    stream: VecDeque<Job>,
    /// Its attempts that can start, or have.
    jobs: usize,
}

struct World<'a> {
    case: &'a Case,
    random: Random,
    now: Time,
    lanes: [Lane; 2],
    published: u128,
    /// By user, the next jobs that cannot start.
    broken_jobs: BTreeMap<FairTag, u32>,
    attempts: BTreeMap<Uuid, CountedJob>,
    unstarted: BTreeMap<Uuid, Job>,
    /// By user, the attempts that have called back.
    started: BTreeMap<FairTag, usize>,
    /// The jobs that have started or were refused, in the last second.
    recent: VecDeque<Job>,
    lost: VecDeque<(Time, Job)>,
    finished_at: Time,
    model: ControllerModel,
    report: Option<SystemStatus>,
    judge: Judge,
}

/// Also checks that each replica ends with the numbers of one that has just started.
pub fn simulate(case: &Case) -> Figures {
    let mut world = World::new(case);
    let mut replicas: Vec<Replica> = (0..case.replicas).map(|_| world.new_replica()).collect();
    let mut figures = Figures::default();
    let mut starts: BTreeMap<FairTag, usize> =
        world.lanes.iter().flat_map(|lane| &lane.line).map(|user| (*user, 0)).collect();
    let ticks = case.ticks(case.seconds);
    for tick in 0..ticks {
        let started = world.tick(tick, &mut replicas);
        figures.most_jobs = figures.most_jobs.max(world.lanes.iter().map(|lane| lane.jobs).sum());
        for (most, lane) in figures.most_jobs_by_lane.iter_mut().zip(&world.lanes) {
            *most = lane.jobs.max(*most);
        }
        if tick >= ticks / 2 {
            figures.busy_share += world.judge.busy_slots as f64 / (case.slots * ticks / 2) as f64;
            figures.mean_queue += world.judge.queue.len() as f64 / (ticks / 2) as f64;
            figures.longest_queue = figures.longest_queue.max(world.judge.queue.len());
            started.iter().for_each(|job| *starts.entry(job.user).or_default() += 1);
        }
    }
    figures.starts = starts.values().sum();
    figures.fewest_starts_of_a_user = starts.into_values().min().unwrap_or(0);
    replicas.iter_mut().for_each(|replica| world.assert_no_drift(replica));
    figures
}

impl World<'_> {
    fn new(case: &Case) -> World<'_> {
        let mut lanes = <[Lane; 2]>::default();
        let mut users = (0..).map(FairTag);
        for (lane, count) in lanes.iter_mut().zip(case.users) {
            lane.line.extend(users.by_ref().take(count));
        }
        World {
            case,
            random: Random::new(case.seed),
            now: Time::default(),
            broken_jobs: lanes[1].line.iter().map(|user| (*user, case.broken_jobs_of_each_user)).collect(),
            lanes,
            published: 0,
            attempts: BTreeMap::new(),
            unstarted: BTreeMap::new(),
            started: BTreeMap::new(),
            recent: VecDeque::new(),
            lost: VecDeque::new(),
            finished_at: Time::default(),
            model: ControllerModel { judge: (case.judge == Kind::Judger).into(), ..ControllerModel::default() },
            report: None,
            judge: Judge::default(),
        }
    }

    fn new_replica(&self) -> Replica {
        let flow = Flow::new(self.case.bounds);
        let mut replica = Replica {
            publishing: flow.to_publish(),
            published_at: self.now,
            flow,
            turns: Turns::default(),
            read: Vec::new(),
            hints: Vec::new(),
            count: Count { at: self.now, jobs: Vec::new() },
        };
        self.end_count(&mut replica);
        replica
    }

    /// Returns the jobs that have got a slot.
    fn tick(&mut self, tick: usize, replicas: &mut [Replica]) -> Vec<Job> {
        let case = self.case;
        self.now += case.tick;
        if self.is_judge_down() {
            self.forget_all_jobs();
        } else if tick.is_multiple_of(case.ticks(1.0)) {
            self.report = self.judge.report(case, self.report.as_ref(), self.now);
        }
        for (number, replica) in replicas.iter_mut().enumerate() {
            for (news, ended) in replica.hints.drain(..) {
                replica.flow.heard(news, &ended);
            }
            self.send(replica);
            self.refresh(replica, (tick + 7 * number) % case.ticks(case.count_every));
            self.read(replica);
            if elapsed(replica.published_at, self.now) >= replica.flow.gathering() {
                replica.published_at = self.now;
                (0..WEIGHTS.len()).for_each(|lane| self.publish(&replica.publishing, lane));
            }
        }
        while let Some((_, job)) = self.lost.pop_front_if(|(sent_at, _)| elapsed(*sent_at, self.now) > LOST_AFTER) {
            self.close(job);
        }
        while self.recent.pop_front_if(|job| elapsed(job.published_at, self.now) > SECOND).is_some() {}
        self.store_callbacks(replicas);
        let started = std::iter::from_fn(|| self.judge.start_next(case, &mut self.random, self.now)).collect();
        self.store_callbacks(replicas);
        started
    }

    fn is_judge_down(&self) -> bool {
        self.case.outage.contains(&elapsed(Time::default(), self.now).as_secs())
    }

    fn forget_all_jobs(&mut self) {
        self.judge = Judge::default();
        self.attempts.clear();
        self.unstarted.clear();
        self.started.clear();
        self.lost.clear();
        self.lanes.iter_mut().for_each(|lane| lane.jobs = 0);
    }

    fn refresh(&mut self, replica: &mut Replica, ticks_since_begin: usize) {
        match ticks_since_begin {
            0 => {
                if let Some(news) = replica.flow.take_news() {
                    self.model.hear(&news, self.now);
                }
                replica.flow.begin_count();
            }
            1 => replica.count = Count { at: self.now, jobs: self.attempts.values().cloned().collect() },
            2 if replica.count.at + self.case.tick == self.now => self.end_count(replica),
            _ => {}
        }
    }

    fn end_count(&self, replica: &mut Replica) {
        let shared = Shared {
            model: &self.model,
            report: self.report.as_ref(),
            lanes: &self.case.lanes,
            replicas: self.case.replicas,
        };
        replica.flow.counted(&replica.count, shared);
        replica.publishing = replica.flow.to_publish();
    }

    fn publish(&mut self, publishing: &Publishing, lane: usize) {
        let entries = self.lanes[lane].stream.len();
        if publishing.refill(entries) == 0 || self.lanes[lane].line.is_empty() {
            return;
        }
        let mut admission = publishing.admission(entries, &self.jobs_by_user(publishing, lane));
        let Lane { line, stream, .. } = &mut self.lanes[lane];
        let mut skipped = 0;
        while admission.rows > 0 && skipped < line.len() {
            let user = line[0];
            line.rotate_left(1);
            if !admission.allows(user) {
                skipped += 1;
                continue;
            }
            skipped = 0;
            admission.admit(user);
            self.published += 1;
            let broken_problem = self.broken_jobs.get_mut(&user).filter(|left| **left > 0).map(|left| {
                *left -= 1;
                self.published as u32 % self.case.broken_problems
            });
            let id = Uuid::from_u128(self.published);
            stream.push_back(Job { id, lane, user, broken_problem, published_at: self.now });
        }
    }

    /// What `user_jobs.sql` returns.
    fn jobs_by_user(&self, publishing: &Publishing, lane: usize) -> Vec<UserJobs> {
        let Some(load) = publishing.listing() else { return Vec::new() };
        let mut users = BTreeMap::new();
        let mut add = |job: &Job, field: fn(&mut UserJobs) -> &mut usize| {
            let has_running_job = self.started.get(&job.user).is_some_and(|jobs| *jobs > 0);
            let none = UserJobs { user: job.user, waiting: 0, quick_starts: 0, blocked: 0, has_running_job };
            *field(users.entry(job.user).or_insert(none)) += 1;
        };
        for job in self.lanes[lane].stream.iter().chain(self.unstarted.values()).filter(|job| job.lane == lane) {
            if !load.stuck.contains(&job.id) {
                add(job, |user| &mut user.waiting);
            }
        }
        for job in self.recent.iter().filter(|job| job.lane == lane && elapsed(job.published_at, self.now) <= SECOND) {
            add(job, |user| &mut user.quick_starts);
        }
        users.into_values().collect()
    }

    fn read(&mut self, replica: &mut Replica) {
        let mut quota = replica.flow.to_send(&self.case.lanes);
        while let Some(lane) =
            replica.turns.give(&WEIGHTS, |lane| quota.has_one_for(lane) && !self.lanes[lane].stream.is_empty())
        {
            let job = self.lanes[lane].stream.pop_front().unwrap();
            quota.take(lane);
            replica.flow.read(self.case.lanes[lane].name);
            replica.read.push(job);
            self.unstarted.insert(job.id, job);
        }
    }

    fn send(&mut self, replica: &mut Replica) {
        for job in replica.read.drain(..) {
            let lane = self.case.lanes[job.lane].name;
            replica.flow.sent(lane, Some(JudgeId(job.id)));
            if self.random.happens(self.case.lost_jobs) && job.broken_problem.is_none() && !self.is_judge_down() {
                self.lost.push_back((self.now, job));
            } else if self.is_judge_down() || !self.judge.accept(job) {
                self.unstarted.remove(&job.id);
                self.recent.push_back(job);
                replica.flow.refused(JudgeId(job.id));
                continue;
            }
            replica.flow.accepted(self.case.tick);
            self.lanes[job.lane].jobs += usize::from(job.broken_problem.is_none());
            let attempt = CountedJob {
                judge_id: job.id,
                lane: lane.to_owned(),
                user: job.user,
                sent_at: self.now,
                answered_at: Some(self.now),
                has_started: false,
            };
            self.attempts.insert(job.id, attempt);
        }
    }

    /// Each callback goes to any replica.
    fn store_callbacks(&mut self, replicas: &mut [Replica]) {
        while let Some((callback, job)) = self.judge.next_callback(self.now) {
            let mut news = News { has_update: callback == Callback::Update, ..News::default() };
            let attempt = self.attempts.get_mut(&job.id).unwrap();
            if !std::mem::replace(&mut attempt.has_started, true) {
                let finished_at = if news.has_update { self.finished_at } else { self.now };
                news.bare_verdicts = u32::from(!news.has_update);
                news.starts.push(Start {
                    judge_id: job.id,
                    sent_at: attempt.sent_at,
                    waited: elapsed(attempt.sent_at, self.now),
                    since_finish: elapsed(finished_at, self.now),
                });
                self.unstarted.remove(&job.id);
                self.recent.push_back(job);
                *self.started.entry(job.user).or_default() += 1;
            }
            let mut ended = Vec::new();
            if callback == Callback::Finish {
                self.finished_at = self.now;
                self.started.entry(job.user).and_modify(|jobs| *jobs -= 1);
                self.close(job);
                ended.push(JudgeId(job.id));
            }
            if !self.random.happens(self.case.lost_hints) {
                replicas[self.random.below(replicas.len() as u64) as usize].hints.push((news, ended));
            }
        }
    }

    fn close(&mut self, job: Job) {
        self.attempts.remove(&job.id);
        self.unstarted.remove(&job.id);
        self.lanes[job.lane].jobs -= 1;
    }

    fn assert_no_drift(&mut self, replica: &mut Replica) {
        self.send(replica);
        self.forget_all_jobs();
        replica.flow.begin_count();
        replica.count = Count { at: self.now, jobs: Vec::new() };
        self.end_count(replica);
        let quotas = [replica, &mut self.new_replica()].map(|one| format!("{:?}", one.flow.to_send(&self.case.lanes)));
        assert_eq!(quotas[0], quotas[1], "{:?}", self.case);
    }
}
