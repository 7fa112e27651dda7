//! A judger on a virtual clock, in milliseconds. After each change it checks what must always hold.
//!
//! Its plans take no time, so it makes no pause after them.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use judge_relay_judging::job::Origin;

use super::placement::Cached;
use crate::scheduling::order::{BEGUN_PER_SLOT, BEGUN_RESERVE};
use crate::scheduling::{
    Capacity, Continuation, DataSample, Demand, Demands, JobNumber, Neighbours, Placement, Schedule,
};

const SANDBOXES: [&str; 4] = ["a", "b", "c", "d"];
pub const COMPILE_MS: u64 = 200;
pub const HANGING_MS: u64 = 7_000;
/// The hash of the test data, which all jobs share.
const DATA: &str = "x";
/// The speed of a link of 1 Gbit/s.
const BYTES_PER_MS: u64 = 125_000;
/// A job that has not ended by this time has starved.
const END_MS: u64 = 100_000_000;

#[derive(Clone)]
pub struct Program {
    pub lane: &'static str,
    pub user: usize,
    pub cases: u64,
    /// A case of [`HANGING_MS`] is a time-out.
    pub case_ms: u64,
    pub needs_sandbox_alone: bool,
}

struct Job {
    program: Program,
    submitted: u64,
    compiled_in: BTreeSet<&'static str>,
    sandbox: Option<&'static str>,
    step_start: u64,
    step_end: Option<u64>,
    has_begun: bool,
}

impl Job {
    fn is_compiled(&self) -> bool {
        self.sandbox.is_some_and(|sandbox| self.compiled_in.contains(sandbox))
    }

    fn demand(&self, capacity: &Capacity<'static>, data_bytes: u64) -> Demand<'static> {
        let usable = capacity.keys().copied().collect();
        let with_program = self.compiled_in.iter().copied().collect();
        let data = DataSample::of([(data_bytes, DATA)].into_iter(), 0);
        Demand {
            placement: Placement { usable, with_program, data, ..Placement::default() },
            is_in_step: self.step_end.is_some(),
            is_starved: false,
            is_preparing: !self.is_compiled(),
            // The job asks for idle slots, but gains nothing by them.
            further_cases: self.program.cases as usize - 1,
            neighbours: if self.program.needs_sandbox_alone { Neighbours::None } else { Neighbours::Any },
        }
    }
}

#[derive(Default)]
pub struct Simulation {
    pub now: u64,
    /// From the submission of each finished job to its end.
    pub waits: BTreeMap<JobNumber, u64>,
    /// The slot time of each lane.
    pub used: BTreeMap<&'static str, u64>,
    pub plans: usize,
    pub compilations: usize,
    /// How often a plan has taken a job from the sandbox with its program straight to another.
    pub moves: usize,
    /// The size of the test data. A sandbox gets it with its first compilation.
    pub data_bytes: u64,
    /// The slot time of interrupted steps and repeated compilations.
    pub thrown_away_ms: u64,
    /// The time for which slots were idle while a case could have run in them.
    pub idle_ms: u64,
    cached: Cached,
    needs_plan: bool,
    pub schedule: Schedule,
    installed: Capacity<'static>,
    working: Capacity<'static>,
    jobs: BTreeMap<JobNumber, Job>,
    submitted: JobNumber,
}

impl Simulation {
    /// With up to 16 slots in each sandbox.
    pub fn new(slots: usize) -> Simulation {
        Simulation::with_fleet(slots.div_ceil(16), slots.min(16))
    }

    pub fn with_fleet(sandboxes: usize, slots_each: usize) -> Simulation {
        let installed: Capacity<'_> = SANDBOXES[..sandboxes].iter().map(|name| (*name, slots_each)).collect();
        Simulation { working: installed.clone(), installed, ..Simulation::default() }
    }

    pub fn submit(&mut self, program: Program) -> JobNumber {
        let weight = match program.lane {
            "contest" => 8,
            "default" => 4,
            _ => 1,
        };
        let origin =
            Origin { lane: program.lane.to_owned(), user: program.user.to_string(), weight, ..Origin::default() };
        self.submitted += 1;
        self.needs_plan = true;
        self.schedule.add(self.submitted, &origin);
        let job = Job {
            program,
            submitted: self.now,
            compiled_in: BTreeSet::new(),
            sandbox: None,
            step_start: 0,
            step_end: None,
            has_begun: false,
        };
        self.jobs.insert(self.submitted, job);
        self.submitted
    }

    pub fn open_jobs(&self, lane: &str) -> usize {
        self.jobs.values().filter(|job| job.program.lane == lane).count()
    }

    /// Returns whether the job was still open.
    pub fn cancel(&mut self, number: JobNumber) -> bool {
        self.schedule.remove(number);
        self.needs_plan = true;
        self.jobs.remove(&number).is_some()
    }

    pub fn kill_sandbox(&mut self, index: usize) {
        let sandbox = SANDBOXES[index % self.installed.len()];
        self.working.remove(sandbox);
        self.needs_plan = true;
        for job in self.jobs.values_mut() {
            job.compiled_in.remove(sandbox);
            job.step_end.take_if(|_| job.sandbox == Some(sandbox));
        }
    }

    pub fn revive_sandboxes(&mut self) {
        self.working = self.installed.clone();
        self.needs_plan = true;
    }

    pub fn run_for(&mut self, milliseconds: u64) {
        let end = self.now + milliseconds;
        while self.now < end {
            self.advance(end);
        }
        self.dispatch();
    }

    /// Runs until the job has ended, and returns its wait.
    pub fn finish(&mut self, number: JobNumber) -> u64 {
        while self.jobs.contains_key(&number) {
            assert!(self.now < END_MS, "job {number} starves");
            self.advance(END_MS);
        }
        self.waits[&number]
    }

    /// Moves the clock to the next end of a step, but not beyond `limit`.
    fn advance(&mut self, limit: u64) {
        self.dispatch();
        let next = self.jobs.values().filter_map(|job| job.step_end).fold(limit, u64::min);
        self.idle_ms += self.needlessly_idle_slots() * (next - self.now);
        for (number, job) in self.jobs.iter_mut().filter(|(_, job)| job.step_end.is_some()) {
            *self.used.entry(job.program.lane).or_default() += next - self.now;
            if job.step_end.take_if(|end| *end == next).is_none() {
                continue;
            }
            if job.is_compiled() {
                job.program.cases -= 1;
                if job.program.case_ms == HANGING_MS {
                    self.schedule.mark_slow(*number);
                }
            } else {
                self.compilations += 1;
                if !job.compiled_in.is_empty() {
                    self.thrown_away_ms += next - job.step_start;
                }
                job.compiled_in.extend(job.sandbox);
                self.cached.extend(job.sandbox.map(|sandbox| (sandbox, DATA)));
            }
            if job.program.cases > 0 {
                let demand = job.demand(&self.working, self.data_bytes);
                let continuation = self.schedule.continue_job(Duration::from_millis(next), *number, &demand);
                self.needs_plan |= continuation != Continuation::Runs;
            }
        }
        self.now = next;
        for (number, job) in self.jobs.extract_if(.., |_, job| job.program.cases == 0) {
            self.schedule.remove(number);
            self.needs_plan = true;
            self.waits.insert(number, self.now - job.submitted);
        }
    }

    /// How many more slots the jobs could use. A job stays within one sandbox, and a sandbox without the test data is
    /// of use only if the copy takes less time than a compilation.
    fn needlessly_idle_slots(&self) -> u64 {
        let is_copy_quick = self.data_bytes / BYTES_PER_MS < COMPILE_MS;
        let of_use = self.working.iter().filter(|(name, _)| is_copy_quick || self.cached.contains_key(*name));
        let slots: usize = of_use.map(|(_, slots)| slots).sum();
        let slots_each = self.installed[SANDBOXES[0]];
        let wanted: usize = self.jobs.values().map(|job| slots_each.min(job.program.cases as usize)).sum();
        let grants = self.jobs.keys().filter_map(|number| self.schedule.grant(*number));
        slots.min(wanted).saturating_sub(grants.map(|grant| grant.slots).sum()) as u64
    }

    fn plan(&mut self) {
        let demand_of = |job: &Job| job.demand(&self.working, self.data_bytes);
        let demands: Demands<'_> = self.jobs.iter().map(|(number, job)| (*number, demand_of(job))).collect();
        self.schedule.plan(Duration::from_millis(self.now), &self.working, &demands, &self.cached);
        self.plans += 1;
    }

    fn dispatch(&mut self) {
        if std::mem::take(&mut self.needs_plan) {
            self.plan();
        }
        let mut left = self.working.clone();
        for (number, job) in &mut self.jobs {
            let grant = self.schedule.grant(*number);
            let sandbox = grant.map(|grant| *self.working.get_key_value(grant.sandbox).expect("a dead sandbox").0);
            self.moves += usize::from(job.is_compiled() && sandbox.is_some() && sandbox != job.sandbox);
            if job.step_end.take_if(|_| sandbox != job.sandbox).is_some() {
                self.thrown_away_ms += self.now - job.step_start;
            }
            job.sandbox = sandbox;
            let Some(grant) = grant.filter(|grant| grant.slots > 0) else { continue };
            let taken = if job.program.needs_sandbox_alone { self.working[grant.sandbox] } else { grant.slots };
            let left = left.get_mut(grant.sandbox).unwrap();
            *left = left.checked_sub(taken).expect("a slot is given twice");
            if job.step_end.is_none() {
                let copy_ms = if self.cached.contains_key(grant.sandbox) { 0 } else { self.data_bytes / BYTES_PER_MS };
                let step_ms = if job.is_compiled() { job.program.case_ms } else { COMPILE_MS + copy_ms };
                job.step_start = self.now;
                job.step_end = Some(self.now + step_ms);
            }
            job.has_begun = true;
        }
        self.check_no_slot_is_wasted();
        self.check_idle_slots_are_lent(&left);
        self.check_begun_jobs_are_bounded();
    }

    fn check_no_slot_is_wasted(&self) {
        if self.jobs.values().all(|job| job.sandbox.is_some()) {
            return;
        }
        for (name, slots) in &self.working {
            let inside: Vec<&Job> = self.jobs.values().filter(|job| job.sandbox == Some(name)).collect();
            let is_taken = inside.len() == *slots || inside.iter().any(|job| job.program.needs_sandbox_alone);
            assert!(is_taken, "a job waits beside a free slot at {} ms", self.now);
        }
    }

    fn check_idle_slots_are_lent(&self, idle: &Capacity<'_>) {
        let lone = self.jobs.values().filter(|job| job.program.needs_sandbox_alone);
        let reserved: BTreeSet<_> = lone.filter_map(|job| job.sandbox).collect();
        for (number, job) in &self.jobs {
            let Some(grant) = self.schedule.grant(*number) else { continue };
            if reserved.contains(grant.sandbox) {
                assert!(grant.slots <= 1, "a slot of a reserved sandbox is lent at {} ms", self.now);
            } else if idle[grant.sandbox] > 0 {
                assert_eq!(grant.slots as u64, job.program.cases, "an idle slot is not lent at {} ms", self.now);
            }
        }
    }

    fn check_begun_jobs_are_bounded(&self) {
        let bound = BEGUN_PER_SLOT * self.installed.values().sum::<usize>() + BEGUN_RESERVE;
        for lane in self.used.keys() {
            let begun = self.jobs.values().filter(|job| job.has_begun && job.program.lane == *lane).count();
            assert!(begun <= bound, "{begun} begun jobs in {lane}");
        }
    }
}
