//! Which of the waiting jobs gets a free slot.
//!
//! 1. The lanes share slot time by their weights.
//! 2. Within a lane, the *slow* users, whose programs time out, share a quarter of the time while others wait.
//! 3. Among the others, the user with the fewest slots is next, and a job that has begun goes before a new one.

use std::cmp::Reverse;
use std::collections::{BTreeMap, HashMap};
use std::rc::Rc;
use std::time::Duration;

use super::shares::{Claim, Shares};
use super::{Capacity, Demand, Job, JobNumber, Preference, User};

/// A lane may have this many begun jobs for each slot. Each keeps its program and its test data.
pub(super) const BEGUN_PER_SLOT: usize = 2;
/// It may have this many more for users who hold no slot.
pub(super) const BEGUN_RESERVE: usize = 32;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Class {
    Ordinary,
    Slow,
}

impl Class {
    fn weight(self) -> u32 {
        match self {
            Class::Ordinary => 3,
            Class::Slow => 1,
        }
    }
}

#[derive(Default)]
pub(super) struct Order {
    lanes: BTreeMap<Rc<str>, Lane>,
    lane_shares: Shares<Rc<str>>,
    /// The slots of all working sandboxes.
    slots: usize,
}

#[derive(Default)]
struct Lane {
    weight: u32,
    /// How many of its jobs hold a slot.
    slots: usize,
    /// The same for each user who has such a job.
    slots_by_user: HashMap<User, usize>,
    class_shares: Shares<Class>,
    slow_user_shares: Shares<User>,
}

/// A waiting job, and the best of the sandboxes that have a free slot for it.
#[derive(Clone, Copy)]
pub(super) struct Candidate<'j, 's> {
    pub number: JobNumber,
    pub sandbox: &'s str,
    job: &'j Job,
    preference: Preference,
}

impl<'j, 's> Candidate<'j, 's> {
    pub fn new(number: JobNumber, job: &'j Job, demand: &Demand<'s>, free: &Capacity<'_>) -> Option<Self> {
        let usable = demand.sandboxes.iter().filter(|(sandbox, _)| free.contains_key(sandbox));
        let &(sandbox, preference) =
            usable.min_by_key(|(sandbox, preference)| (*preference, Reverse(free[sandbox])))?;
        Some(Candidate { number, sandbox, job, preference })
    }
}

impl Order {
    /// A lane has the weight that its newest job names. Returns the lane's key.
    pub fn set_weight(&mut self, lane: &str, weight: u32) -> Rc<str> {
        let key = Rc::from(lane);
        self.lanes.entry(Rc::clone(&key)).or_default().weight = weight.max(1);
        key
    }

    pub fn note_slot_given(&mut self, job: &Job) {
        let Some(lane) = self.lanes.get_mut(&job.lane) else { return };
        lane.slots += 1;
        *lane.slots_by_user.entry(Rc::clone(&job.user)).or_default() += 1;
    }

    pub fn note_slot_released(&mut self, job: &Job) {
        let Some(lane) = self.lanes.get_mut(&job.lane) else { return };
        lane.slots -= 1;
        if let Some(slots @ 2..) = lane.slots_by_user.remove(&job.user) {
            lane.slots_by_user.insert(Rc::clone(&job.user), slots - 1);
        }
    }

    pub fn claim(&mut self, job: &Job, claim: Claim) {
        let Some(lane) = self.lanes.get_mut(&job.lane) else { return };
        self.lane_shares.claim(&job.lane, lane.weight, claim);
        lane.class_shares.claim(&job.class, job.class.weight(), claim);
        if job.class == Class::Slow {
            lane.slow_user_shares.claim(&job.user, 1, claim);
        }
    }

    pub fn advance(&mut self, time: Duration, slots: usize) {
        self.slots = slots;
        self.lane_shares.advance(time, slots);
        for lane in self.lanes.values_mut() {
            lane.class_shares.advance(time, slots);
            lane.slow_user_shares.advance(time, slots);
        }
    }

    /// Whether the job's lane, or the slow users to which it belongs, have had more than their share.
    pub fn is_out_of_turn(&self, job: &Job) -> bool {
        let is_slow_and_ahead = job.class == Class::Slow && self.lanes[&job.lane].class_shares.is_ahead(&Class::Slow);
        is_slow_and_ahead || self.lane_shares.is_ahead(&job.lane)
    }

    pub fn next<'j, 's>(&self, mut candidates: Vec<Candidate<'j, 's>>) -> Option<Candidate<'j, 's>> {
        let waiting_lanes = self.lanes.iter().filter(|(name, _)| candidates.iter().any(|one| one.job.lane == **name));
        let (name, lane) = waiting_lanes.min_by_key(|(name, lane)| {
            // Among equal leads, the one that would grow least.
            (self.lane_shares.lead(name), Duration::from_secs(1 + lane.slots as u64) / lane.weight)
        })?;
        candidates.retain(|one| one.job.lane == *name);
        lane.next(candidates, BEGUN_PER_SLOT * self.slots)
    }
}

impl Lane {
    fn next<'j, 's>(&self, mut candidates: Vec<Candidate<'j, 's>>, begun_max: usize) -> Option<Candidate<'j, 's>> {
        let slots_of = |job: &Job| self.slots_by_user.get(&job.user).copied().unwrap_or(0);

        let begun = self.slots + candidates.iter().filter(|one| one.job.has_begun).count();
        let is_full = begun >= begun_max + BEGUN_RESERVE;
        candidates.retain(|one| one.job.has_begun || begun < begun_max || (!is_full && slots_of(one.job) == 0));

        candidates.into_iter().min_by_key(|&Candidate { job, preference, .. }| {
            let continues_only_job = job.class == Class::Ordinary && job.has_begun && slots_of(job) == 0;
            let class_rank = (self.class_shares.lead(&job.class), job.class);
            // In a full lane the slow users take no turns, so that one of their jobs ends soon.
            let takes_turns = job.class == Class::Slow && !is_full;
            let user_rank = (takes_turns.then(|| self.slow_user_shares.lead(&job.user)), slots_of(job));
            let job_rank = (!job.has_begun, preference == Preference::Neutral, job.turn);
            (!continues_only_job, class_rank, user_rank, job_rank)
        })
    }
}
