//! Decides who gets a slot. It does no I/O and reads no clock, so a simulation can check it.
//!
//! A job is a series of steps, such as a compilation or a case. Between two steps it may lose its slot to another job;
//! `order` says to which. Slots that no job needs are lent to the running jobs, for further cases. A job that would
//! only wait for the network gets no slot; see `link`.
//!
//! A [plan](Schedule::plan) visits all jobs, so most steps [start without one](Schedule::continue_job), and with many
//! jobs [one plan serves several changes](Schedule::wait_for_plan).
//!
//! A lane can take more than its share of the slots if no other lane wants them. However, another lane's job may
//! already be on its way. If it arrives within `INTERRUPTIBLE_FOR`, it interrupts the running case, which is rerun
//! later. A lane that gets a slot on its own turn keeps it until the case ends.

mod assignment;
mod link;
mod locality;
mod neighbours;
mod order;
mod placement;
mod shares;
#[cfg(test)]
mod tests;
mod window;

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::rc::Rc;
use std::time::Duration;

use assignment::Homes;
use judge_relay_judging::job::Origin;
pub use link::FullLink;
use link::Link;
pub use locality::{Caches, DataSample};
use order::{Class, Contest, Order, Rank};
pub use placement::{Names, Placement};
use shares::Claim;
use window::Window;

/// An ordinary job keeps its slot for this long after its compilation, because it would have to compile again in
/// another sandbox.
const TIME_SLICE: Duration = Duration::from_secs(1);
/// A job that got its slot out of turn can be interrupted for this long. The job whose turn it is may be on its way.
const INTERRUPTIBLE_FOR: Duration = Duration::from_secs(1);
/// A user stays slow for this long after the end of a slow job.
const SLOW_FOR: Duration = Duration::from_secs(60);
/// The short pause after a plan has a millisecond for each so many jobs.
const JOBS_PER_PAUSE_MS: usize = 20;
const SHORT_PAUSE_MAX: Duration = Duration::from_millis(200);
/// The pause is this many times as long until as small a part of the running jobs has changed.
const LONG_PAUSE_FACTOR: u32 = 8;
/// With thousands of jobs, a slot can sit idle for this long.
const LONG_PAUSE_MAX: Duration = Duration::from_millis(400);
/// The same while no job waits. The service takes a new job that needs longer to start for a sign of full slots.
const LONG_PAUSE_MAX_WITHOUT_QUEUE: Duration = Duration::from_millis(100);
/// Even a lagging judger gives slots to this many jobs.
const RUNNING_MIN: usize = 256;

/// Jobs are numbered in the order of their arrival.
pub type JobNumber = u64;
/// The number of slots of each working sandbox, by its name.
pub type Capacity<'a> = BTreeMap<&'a str, usize>;
pub type Demands<'a> = BTreeMap<JobNumber, Demand<'a>>;

/// What the judger itself cannot keep up with.
#[derive(Clone, Copy, Default)]
pub struct Overload {
    pub link: FullLink,
    /// Steps wait for its thread. Further jobs would then only slow the others down.
    pub is_lagging: bool,
}

/// What a job could do now.
#[derive(Default)]
pub struct Demand<'a> {
    pub placement: Placement<'a>,
    /// Whether its first unfinished step is running.
    pub is_in_step: bool,
    /// Whether it must still download or compile.
    pub is_preparing: bool,
    /// Whether its case has long been waiting for its input to reach the sandbox.
    pub is_starved: bool,
    /// How many further cases it could run in borrowed slots.
    pub further_cases: usize,
    pub neighbours: Neighbours,
}

/// What else may run in a job's sandbox.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Neighbours {
    #[default]
    Any,
    /// Other jobs, but nothing in a borrowed slot.
    NoBorrowers,
    None,
}

/// A job may run this many steps in this sandbox. It must end any others.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Grant<'a> {
    pub sandbox: &'a str,
    pub slots: usize,
}

/// What a job does after one of its steps has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Continuation {
    /// It starts the steps of its grant, and nothing changes for other jobs.
    Runs,
    /// It starts them, but has returned a borrowed slot, which a plan may lend to another job.
    RunsAndReturnsSlot,
    /// It starts nothing before the next plan.
    AwaitsPlan,
}

/// A lane, a tenant and a user id. What a user's programs do in one lane, as in a rejudge, has no effect in another.
type UserName = Rc<[String; 3]>;

pub struct Schedule {
    jobs: BTreeMap<JobNumber, Job>,
    order: Order,
    overload: Overload,
    /// Bounds the jobs that hold a slot.
    job_window: Window,
    link: Link,
    /// The jobs that the last plan has refused a free slot, because the link has no room for them.
    awaiting_link: BTreeSet<JobNumber>,
    /// By sandbox: the slots that may be lent, and that no job there can use. One that's being cleared has no entry.
    spare_slots: BTreeMap<String, usize>,
    /// The lanes in which the last plan has left a job waiting.
    waiting_lanes: BTreeSet<Rc<str>>,
    /// How many jobs have arrived, have ended or have stopped for a plan since the last one.
    changes: usize,
    /// Those who have a job, or are slow.
    users: HashMap<UserName, Rc<User>>,
    /// The last [`Job::turn`] that was given out.
    last_turn: u64,
    /// The time of the last plan.
    now: Duration,
}

/// What the jobs of one user share.
#[derive(Default)]
struct User {
    name: UserName,
    /// How many of them hold a slot.
    slots: Cell<usize>,
    slow_until: Cell<Duration>,
    /// None of them has an earlier turn.
    first_turn: Cell<u64>,
    class: Cell<Class>,
}

struct Job {
    lane: Rc<str>,
    user: Rc<User>,
    /// Its [turn](Job::turn) when it arrived.
    arrival: u64,
    has_begun: bool,
    /// Whether it makes its user slow.
    is_slow: bool,
    slot: Option<Slot>,
}

struct Slot {
    sandbox: String,
    /// What was known of the job's test data when the sandbox was chosen.
    data: Option<DataSample>,
    /// Whether the sandbox has not been seen with all of it yet.
    lacks_data: bool,
    neighbours: Neighbours,
    /// Whether the job must run alone, and still waits for the steps of its neighbours to end.
    awaits_neighbours: bool,
    /// `None` while the job prepares.
    slice_end: Option<Duration>,
    interruptible_until: Duration,
    winning_rank: Rank,
    borrowed: usize,
}

impl Default for Schedule {
    fn default() -> Schedule {
        Schedule {
            jobs: BTreeMap::new(),
            order: Order::default(),
            overload: Overload::default(),
            job_window: Window::new(RUNNING_MIN),
            link: Link::default(),
            awaiting_link: BTreeSet::new(),
            spare_slots: BTreeMap::new(),
            waiting_lanes: BTreeSet::new(),
            changes: 0,
            users: HashMap::new(),
            last_turn: 0,
            now: Duration::ZERO,
        }
    }
}

impl Job {
    fn class(&self) -> Class {
        self.user.class.get()
    }

    /// Its place in the queue of jobs that have not begun.
    fn turn(&self) -> u64 {
        self.arrival.max(self.user.first_turn.get())
    }

    fn release_slot(&mut self, order: &mut Order) {
        if self.slot.take().is_some() {
            order.note_slot_released(self);
        }
    }
}

impl Slot {
    fn suits(&self, demand: &Demand<'_>) -> bool {
        self.neighbours == demand.neighbours
            && self.data == demand.placement.data
            && demand.placement.allows(&self.sandbox)
    }

    fn use_link(&mut self, number: JobNumber, link: &mut Link, caches: &dyn Caches) {
        let Some(data) = &self.data else { return };
        self.lacks_data = self.lacks_data && !data.is_in(&self.sandbox, caches);
        link.add(number, data, &self.sandbox, self.lacks_data);
    }

    fn start_slice_if_prepared(&mut self, now: Duration, demand: &Demand<'_>) {
        if !demand.is_preparing {
            self.slice_end.get_or_insert(now + TIME_SLICE);
        }
    }

    fn is_in_slice(&self, now: Duration) -> bool {
        self.slice_end.is_none_or(|end| now < end)
    }
}

impl Schedule {
    pub fn add(&mut self, number: JobNumber, origin: &Origin) {
        self.last_turn += 1;
        self.changes += 1;
        let name = Rc::new([origin.lane.clone(), origin.tenant.clone(), origin.user.clone()]);
        let user = self.users.entry(Rc::clone(&name)).or_insert_with(|| Rc::new(User { name, ..User::default() }));
        let job = Job {
            lane: self.order.set_weight(&origin.lane, origin.weight),
            user: Rc::clone(user),
            arrival: self.last_turn,
            has_begun: false,
            is_slow: false,
            slot: None,
        };
        self.jobs.insert(number, job);
    }

    /// If the job has had its turn, its user's other jobs go to the end of the lane's queue.
    pub fn remove(&mut self, number: JobNumber) {
        let Some(mut ended) = self.jobs.remove(&number).filter(|job| job.has_begun) else { return };
        ended.release_slot(&mut self.order);
        self.changes += 1;
        self.last_turn += 1;
        ended.user.first_turn.set(self.last_turn);
    }

    /// Notes that a job has timed out, or has needed a whole sandbox.
    pub fn mark_slow(&mut self, number: JobNumber) {
        if let Some(job) = self.jobs.get_mut(&number) {
            job.is_slow = true;
            job.user.slow_until.set(self.now + SLOW_FOR);
        }
    }

    /// Holds for the following plans.
    pub fn note_overload(&mut self, overload: Overload) {
        self.overload = overload;
    }

    /// The jobs that wait beside a free slot, because the link has no room for them.
    pub fn awaiting_link(&self) -> &BTreeSet<JobNumber> {
        &self.awaiting_link
    }

    /// What a job may run.
    pub fn grant(&self, number: JobNumber) -> Option<Grant<'_>> {
        let slot = self.jobs.get(&number)?.slot.as_ref()?;
        let slots = if slot.awaits_neighbours { 0 } else { 1 + slot.borrowed };
        Some(Grant { sandbox: &slot.sandbox, slots })
    }

    /// Renews the grant of a job one of whose steps has ended, if no other job has a claim to its slot. Visits no other job.
    pub fn continue_job(&mut self, now: Duration, number: JobNumber, demand: &Demand<'_>) -> Continuation {
        let continuation = self.renew_grant(now, number, demand).unwrap_or(Continuation::AwaitsPlan);
        self.changes += usize::from(continuation == Continuation::AwaitsPlan);
        continuation
    }

    fn renew_grant(&mut self, now: Duration, number: JobNumber, demand: &Demand<'_>) -> Option<Continuation> {
        let pause = self.short_pause();
        let job = self.jobs.get_mut(&number)?;
        // A user's only slot goes back to them, unless another lane takes it.
        let beats_lane = |lane: &Rc<str>| *lane == job.lane && job.user.slots.get() == 1;
        let has_no_rival = self.waiting_lanes.iter().all(beats_lane) && !self.order.is_out_of_turn(job);
        let slot = job.slot.as_mut()?;
        let spare = self.spare_slots.get_mut(&slot.sandbox)?;
        let earlier_slice_end = slot.slice_end;
        slot.start_slice_if_prepared(now, demand);
        let would_return = has_no_rival && demand.placement.accepts(&slot.sandbox);
        let keeps_slot = if self.now < job.user.slow_until.get() {
            // A slow user's slice is only as long as a pause, so that not every quick case waits for one. A slot
            // that was won for the compilation has none, because it may not have counted toward the slow users' share.
            earlier_slice_end.is_some_and(|end| now + TIME_SLICE < end + pause)
        } else {
            demand.is_in_step || slot.is_in_slice(now) || would_return
        };
        if !keeps_slot || !slot.suits(demand) {
            return None;
        }
        // While a slot is spare, the neighbours have all that they can use.
        let may_be_needed = *spare == 0;
        let available = slot.borrowed + *spare;
        slot.borrowed = demand.further_cases.min(available);
        *spare = available - slot.borrowed;
        Some(if may_be_needed && *spare > 0 { Continuation::RunsAndReturnsSlot } else { Continuation::Runs })
    }

    /// How long to collect changes before asking again. Zero if the next plan may begin, `paused` after the last one.
    ///
    /// The pause grows as the cost of a plan does, so plans take the same small share of the time with any number of
    /// jobs. It's longer while few jobs have changed, compared with those that run.
    pub fn wait_for_plan(&self, paused: Duration) -> Duration {
        let short = self.short_pause();
        let long_max = if self.waiting_lanes.is_empty() { LONG_PAUSE_MAX_WITHOUT_QUEUE } else { LONG_PAUSE_MAX };
        let has_few_changes = self.changes * (LONG_PAUSE_FACTOR as usize) < self.order.held_slots();
        let pause = if has_few_changes { (short * LONG_PAUSE_FACTOR).min(long_max).max(short) } else { short };
        pause.saturating_sub(paused).min(short)
    }

    fn short_pause(&self) -> Duration {
        Duration::from_millis((self.jobs.len() / JOBS_PER_PAUSE_MS) as u64).min(SHORT_PAUSE_MAX)
    }

    /// Distributes the slots anew, after a change of the jobs or sandboxes. A job without a demand gets none.
    pub fn plan(&mut self, now: Duration, capacity: &Capacity<'_>, demands: &Demands<'_>, caches: &dyn Caches) {
        self.order.advance(now.saturating_sub(self.now), capacity.values().sum());
        self.advance_windows(now.saturating_sub(self.now), caches);
        self.now = now;
        self.changes = 0;
        self.classify();
        self.move_starved_jobs(capacity, demands, caches);
        let homes = self.release_slots(demands);
        self.count_link_use(caches);
        self.give_free_slots(capacity, demands, &homes, caches);
        self.interrupt_jobs_out_of_turn(demands, caches);
        self.use_idle_slots(capacity, demands);
        self.record_claims(capacity, demands);
    }

    fn advance_windows(&mut self, time: Duration, caches: &dyn Caches) {
        self.job_window.advance(time, self.overload.is_lagging, self.order.held_slots());
        self.count_link_use(caches);
        self.link.advance(time, self.overload);
        self.awaiting_link.clear();
    }

    fn count_link_use(&mut self, caches: &dyn Caches) {
        self.link.forget_jobs();
        for (number, job) in &mut self.jobs {
            if let Some(slot) = &mut job.slot {
                slot.use_link(*number, &mut self.link, caches);
            }
        }
    }

    fn classify(&mut self) {
        for job in self.jobs.values().filter(|job| job.is_slow) {
            job.user.slow_until.set(self.now + SLOW_FOR);
        }
        self.users.retain(|_, user| Rc::strong_count(user) > 1 || self.now < user.slow_until.get());
        self.users.values().for_each(|user| user.class.set(Class::Ordinary));
        // Even a slow user's first job takes its first step in the ordinary way. Until then it counts towards the
        // service's limit on unstarted jobs, and so would keep the jobs of others from getting here.
        for job in self.jobs.values().filter(|job| job.has_begun && self.now < job.user.slow_until.get()) {
            job.user.class.set(Class::Slow);
        }
    }

    /// Frees the slots of the jobs that are between two steps and past their time slice. They compete for them again.
    fn release_slots(&mut self, demands: &Demands<'_>) -> Homes {
        let mut homes = Homes::new();
        for (number, job) in self.jobs.iter_mut().filter(|(_, job)| job.slot.is_some()) {
            let (Some(slot), Some(demand)) = (&mut job.slot, demands.get(number)) else {
                job.release_slot(&mut self.order);
                continue;
            };
            slot.start_slice_if_prepared(self.now, demand);
            let is_in_slice = job.user.class.get() == Class::Ordinary && slot.is_in_slice(self.now);
            let keeps_slot = demand.is_in_step || (slot.suits(demand) && (is_in_slice || slot.awaits_neighbours));
            if keeps_slot {
                continue;
            }
            if demand.placement.accepts(&slot.sandbox) && demand.placement.with_program.contains(&&*slot.sandbox) {
                homes.insert(*number, slot.sandbox.clone());
            }
            job.release_slot(&mut self.order);
        }
        homes
    }

    fn slots(&self) -> impl Iterator<Item = &Slot> {
        self.jobs.values().filter_map(|job| job.slot.as_ref())
    }

    fn has_lone_job(&self, sandbox: &str) -> bool {
        self.slots().any(|slot| slot.neighbours == Neighbours::None && slot.sandbox == sandbox)
    }

    /// The jobs that have no slot and could use one.
    fn waiting<'a>(&self, demands: &'a Demands<'a>) -> impl Iterator<Item = (JobNumber, &Job, &'a Placement<'a>)> {
        let without_slot =
            self.jobs.iter().filter(|(number, job)| job.slot.is_none() && !self.awaiting_link.contains(number));
        let placed = without_slot.filter_map(|(number, job)| Some((*number, job, &demands.get(number)?.placement)));
        placed.filter(|(_, _, placement)| !placement.usable.is_empty())
    }

    fn contest<'a>(&self, free: Capacity<'a>, demands: &'a Demands<'a>) -> Contest<'a> {
        self.order.contest(free, self.waiting(demands))
    }

    fn give_slot(&mut self, number: JobNumber, sandbox: &str, demands: &Demands<'_>, caches: &dyn Caches) {
        let (Some(job), Some(demand)) = (self.jobs.get_mut(&number), demands.get(&number)) else { return };
        let winning_rank = self.order.winning_rank(job);
        self.order.note_slot_given(job);
        job.has_begun = true;
        let is_out_of_turn = self.order.is_out_of_turn(job);
        let slot = job.slot.insert(Slot {
            sandbox: sandbox.to_owned(),
            data: demand.placement.data.clone(),
            lacks_data: true,
            neighbours: demand.neighbours,
            awaits_neighbours: demand.neighbours == Neighbours::None,
            slice_end: (!demand.is_preparing).then_some(self.now + TIME_SLICE),
            interruptible_until: if is_out_of_turn { self.now + INTERRUPTIBLE_FOR } else { self.now },
            winning_rank,
            borrowed: 0,
        });
        slot.use_link(number, &mut self.link, caches);
    }

    /// Without this, each short gap between two quick jobs would cost them their slot for a whole hanging case.
    fn interrupt_jobs_out_of_turn(&mut self, demands: &Demands<'_>, caches: &dyn Caches) {
        let interruptible = self.jobs.iter().rev().filter_map(|(number, job)| {
            let slot = job.slot.as_ref().filter(|slot| self.now < slot.interruptible_until)?;
            self.order.is_out_of_turn(job).then(|| (*number, slot.sandbox.clone(), slot.winning_rank))
        });
        let interruptible: Vec<_> = interruptible.collect();
        let waiting = self.waiting(demands).take_while(|_| !interruptible.is_empty());
        let in_turn = waiting.filter(|(_, job, _)| !self.order.is_out_of_turn(job));
        let mut in_turn: BTreeMap<_, _> = in_turn.map(|(number, _, placement)| (number, placement)).collect();
        for (number, sandbox, winning_rank) in interruptible {
            let is_wanted = in_turn.values().any(|placement| placement.allows(&sandbox));
            if !is_wanted || self.has_lone_job(&sandbox) {
                continue;
            }
            let next = self.order.next(&mut self.contest(Capacity::from([(&*sandbox, 1)]), demands));
            if let Some(successor) = next
                && self.order.may_interrupt(&self.jobs[&successor], &self.jobs[&number], winning_rank)
                && in_turn.remove(&successor).is_some()
            {
                self.jobs.entry(number).and_modify(|job| job.release_slot(&mut self.order));
                self.give_slot(successor, &sandbox, demands, caches);
            }
        }
    }

    fn use_idle_slots(&mut self, capacity: &Capacity<'_>, demands: &Demands<'_>) {
        let mut by_sandbox: BTreeMap<&str, Vec<_>> = capacity.keys().map(|name| (*name, Vec::new())).collect();
        let with_demand =
            self.jobs.iter_mut().filter_map(|(number, job)| Some((job.slot.as_mut()?, demands.get(number)?)));
        for (slot, demand) in with_demand {
            if let Some(taken) = by_sandbox.get_mut(slot.sandbox.as_str()) {
                taken.push((slot, demand));
            }
        }
        self.spare_slots.clear();
        for (sandbox, mut taken) in by_sandbox {
            neighbours::clear_for_lone_job(&mut taken, self.now);
            let spare = neighbours::lend(&mut taken, capacity[sandbox]);
            if !taken.iter().any(|(slot, _)| slot.awaits_neighbours) {
                self.spare_slots.insert(sandbox.to_owned(), spare);
            }
        }
    }

    fn record_claims(&mut self, capacity: &Capacity<'_>, demands: &Demands<'_>) {
        self.waiting_lanes.clear();
        for (number, job) in &self.jobs {
            let claim = match &job.slot {
                Some(slot) if slot.neighbours == Neighbours::None => {
                    Claim::Holds { slots: capacity.get(slot.sandbox.as_str()).copied().unwrap_or(1) }
                }
                Some(_) => Claim::Holds { slots: 1 },
                None if demands.get(number).is_some_and(|demand| !demand.placement.usable.is_empty()) => {
                    self.waiting_lanes.insert(Rc::clone(&job.lane));
                    Claim::Waits
                }
                None => continue,
            };
            self.order.claim(job, claim);
        }
    }
}
