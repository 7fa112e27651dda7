//! Which of the waiting jobs gets a free slot.
//!
//! 1. The lanes share slot time by their weights.
//! 2. Within a lane, the *slow* users, whose programs time out, share a quarter of the time while others wait.
//! 3. Among the others, the user with the fewest slots is next, and a job that has begun goes before a new one.
//!
//! Users don't lose their last slot to someone in the same lane. If four users have one slot each, a fifth user waits
//! for one of their jobs to finish, because rotating after every case would only make all five finish late.

use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use super::placement::{Placement, Preference};
use super::shares::{Claim, Shares};
use super::{Capacity, Job, JobNumber, Neighbours, User, UserName};

/// A lane may have this many begun jobs for each slot. Each keeps its program and its test data.
pub(super) const BEGUN_PER_SLOT: usize = 2;
/// It may have this many more for users who hold no slot.
pub(super) const BEGUN_RESERVE: usize = 32;
/// A lane is ranked as if it had already kept its slots for this much longer. By past use alone, the lane that is behind
/// would take slot after slot until it is far ahead, and each job that loses one must compile again in another sandbox.
const LOOK_AHEAD: Duration = Duration::from_secs(5);

#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Class {
    #[default]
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

/// What a lane would do with a slot.
#[derive(Clone, Copy)]
enum Intent {
    /// Run a job where its program is. This ranks better, so a small imbalance is evened out as jobs end.
    Continue,
    Compile,
}

/// How a lane ranks in the contest for a slot. The least is next.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Rank(Duration);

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
    class_shares: Shares<Class>,
    slow_user_shares: Shares<UserName>,
}

/// The free slots of one plan, and the waiting jobs that can use one of them.
pub(super) struct Contest<'a> {
    pub free: Capacity<'a>,
    /// In each lane, the jobs that have begun come last.
    by_lane: BTreeMap<Rc<str>, Vec<Candidate<'a>>>,
}

/// All that decides a job's rank. It is compared once for each free slot, so that must need no lookup.
struct Candidate<'a> {
    number: JobNumber,
    user: Rc<User>,
    has_begun: bool,
    turn: u64,
    class_lead: Duration,
    /// `None` unless the user is slow.
    user_lead: Option<Duration>,
    placement: &'a Placement<'a>,
    /// The best that the job can get, at least as long as `sandbox` has a free slot.
    preference: Preference,
    sandbox: &'a str,
}

impl Candidate<'_> {
    /// Such a job goes before all others of its lane.
    fn continues_only_job(&self) -> bool {
        self.has_begun && self.user.class.get() == Class::Ordinary && self.user.slots.get() == 0
    }
}

impl<'a> Contest<'a> {
    /// Removes the chosen jobs, and returns them.
    pub fn withdraw(&mut self, is_chosen: impl Fn(JobNumber, &Placement<'a>) -> bool) -> Vec<JobNumber> {
        let mut withdrawn = Vec::new();
        for candidates in self.by_lane.values_mut() {
            withdrawn
                .extend(candidates.extract_if(.., |one| is_chosen(one.number, one.placement)).map(|one| one.number));
        }
        withdrawn
    }

    pub fn occupy(&mut self, sandbox: &str, neighbours: Neighbours) {
        occupy(&mut self.free, sandbox, neighbours);
        if self.free.contains_key(sandbox) {
            return;
        }
        for candidates in self.by_lane.values_mut() {
            candidates.retain_mut(|one| {
                if one.sandbox != sandbox {
                    return true;
                }
                let Some(other) = one.placement.any_of_the_best(&self.free) else { return false };
                (one.sandbox, one.preference) = other;
                true
            });
        }
    }
}

/// Takes a job's slots from the free ones. A full sandbox has no entry there.
pub(super) fn occupy(free: &mut Capacity<'_>, sandbox: &str, neighbours: Neighbours) {
    match free.get_mut(sandbox) {
        Some(count) if *count > 1 && neighbours != Neighbours::None => *count -= 1,
        _ => {
            free.remove(sandbox);
        }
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
        job.user.slots.update(|slots| slots + 1);
    }

    pub fn note_slot_released(&mut self, job: &Job) {
        let Some(lane) = self.lanes.get_mut(&job.lane) else { return };
        lane.slots -= 1;
        job.user.slots.update(|slots| slots - 1);
    }

    /// How many jobs hold a slot.
    pub fn held_slots(&self) -> usize {
        self.lanes.values().map(|lane| lane.slots).sum()
    }

    pub fn claim(&mut self, job: &Job, claim: Claim) {
        let Some(lane) = self.lanes.get_mut(&job.lane) else { return };
        self.lane_shares.claim(&job.lane, lane.weight, claim);
        lane.class_shares.claim(&job.class(), job.class().weight(), claim);
        if job.class() == Class::Slow {
            lane.slow_user_shares.claim(&job.user.name, 1, claim);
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
        let is_slow_and_ahead = job.class() == Class::Slow && self.lanes[&job.lane].class_shares.is_ahead(&Class::Slow);
        is_slow_and_ahead || self.lane_shares.is_ahead(&job.lane)
    }

    /// The rank with which the job wins a slot now.
    pub fn winning_rank(&self, job: &Job) -> Rank {
        self.rank(&job.lane, Intent::Continue)
    }

    /// Whether a waiting job beats the rank with which the running one has won its slot. The time that the winner has
    /// used since does not count, so a lane that has won in its turn keeps the slot.
    pub fn may_interrupt(&self, waiting: &Job, running: &Job, winning_rank: Rank) -> bool {
        waiting.lane == running.lane || self.rank(&waiting.lane, Intent::Compile) < winning_rank
    }

    /// A lane's first slot does not count, because lanes with so few can share them only by taking turns.
    fn rank(&self, name: &Rc<str>, intent: Intent) -> Rank {
        let lane = &self.lanes[name];
        let look_ahead = match intent {
            Intent::Continue => LOOK_AHEAD / 2,
            Intent::Compile => LOOK_AHEAD,
        };
        Rank(self.lane_shares.lead(name) + look_ahead * lane.slots.saturating_sub(1) as u32 / lane.weight)
    }

    pub fn contest<'a, 'j>(
        &self,
        free: Capacity<'a>,
        waiting: impl Iterator<Item = (JobNumber, &'j Job, &'a Placement<'a>)>,
    ) -> Contest<'a> {
        let mut by_lane: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (number, job, placement) in waiting.take_while(|_| !free.is_empty()) {
            let Some((sandbox, preference)) = placement.any_of_the_best(&free) else { continue };
            let lane = &self.lanes[&job.lane];
            by_lane.entry(Rc::clone(&job.lane)).or_default().push(Candidate {
                number,
                user: Rc::clone(&job.user),
                has_begun: job.has_begun,
                turn: job.turn(),
                class_lead: lane.class_shares.lead(&job.class()),
                user_lead: (job.class() == Class::Slow).then(|| lane.slow_user_shares.lead(&job.user.name)),
                placement,
                preference,
                sandbox,
            });
        }
        by_lane.values_mut().for_each(|candidates| candidates.sort_by_key(|one| one.has_begun));
        Contest { free, by_lane }
    }

    /// Removes the job that gets the next slot from the contest.
    pub fn next(&self, contest: &mut Contest<'_>) -> Option<JobNumber> {
        let waiting_lanes = contest.by_lane.iter_mut().filter(|(_, candidates)| !candidates.is_empty());
        let (name, candidates) = waiting_lanes.min_by_key(|(name, candidates)| {
            let lane = &self.lanes[*name];
            let can_continue = candidates.iter().rev().any(|one| one.preference == Preference::HasProgram);
            let intent = if can_continue { Intent::Continue } else { Intent::Compile };
            // Among equal ranks, the one that would grow least.
            (self.rank(name, intent), Duration::from_secs(1 + lane.slots as u64) / lane.weight)
        })?;
        let index = self.lanes[name].next(candidates, BEGUN_PER_SLOT * self.slots)?;
        Some(candidates.remove(index).number)
    }
}

impl Lane {
    /// Returns the index of a candidate.
    fn next(&self, candidates: &[Candidate<'_>], begun_max: usize) -> Option<usize> {
        let first_begun = candidates.partition_point(|one| !one.has_begun);
        let begun = self.slots + candidates.len() - first_begun;
        let is_full = begun >= begun_max + BEGUN_RESERVE;
        let may_run =
            |one: &Candidate<'_>| one.has_begun || begun < begun_max || (!is_full && one.user.slots.get() == 0);

        // Most slots go back to a job that has just released one. Thousands of new jobs then need no ranking.
        let can_continue = candidates[first_begun..].iter().any(Candidate::continues_only_job);
        let ranked = candidates.iter().enumerate().skip(if can_continue { first_begun } else { 0 });
        let (index, _) = ranked.filter(|(_, one)| may_run(one)).min_by_key(|(_, one)| {
            let class = one.user.class.get();
            let slots = one.user.slots.get();
            // In a full lane the slow users take no turns, so that one of their jobs ends soon.
            let user_rank = (one.user_lead.filter(|_| !is_full), slots);
            let job_rank = (!one.has_begun, one.preference == Preference::Neutral, one.turn);
            (!one.continues_only_job(), (one.class_lead, class), user_rank, job_rank)
        })?;
        Some(index)
    }
}
