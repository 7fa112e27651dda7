//! A job that JobScheduler has accepted and not finished, with its running steps.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use futures_util::future::AbortHandle;
use tokio::time::Instant;

use super::able_sandboxes::AbleSandboxes;
use super::lending::Mark;
use super::updates::Updates;
use crate::job::AdmittedJob;
use crate::judging::{Judging, Step};
use crate::metrics::Counter;
use crate::scheduling::{Demand, Grant};
use crate::test_data::Archive;

/// After this wait for an input, another compilation is likely to be quicker than the rest of the test data.
const STARVED_AFTER: Duration = Duration::from_secs(2);

pub struct OpenJob {
    pub judging: Judging,
    pub updates: Updates,
    /// Where it has a slot.
    pub sandbox: Option<String>,
    /// When `sandbox` last changed.
    pub moved_at: Instant,
    pub running: BTreeMap<Step, RunningStep>,
    /// The key of the transfer for which it has given up its slot.
    pub awaited_transfer: Option<String>,
    /// The downloads for which it has waited. They stay on the disk, even if the cache drops them.
    pub kept_files: Vec<Rc<Archive>>,
    /// How often it has waited for an upload to a sandbox.
    pub upload_waits: u32,
    /// The sandboxes that have lost one of its files.
    pub lost_files_in: BTreeSet<String>,
}

/// Dropping this ends the step's processes, and its output never arrives.
pub struct RunningStep {
    pub future: AbortHandle,
    pub start: Mark,
    pub began_at: Instant,
}

/// What a job's demand is needed for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Purpose {
    Plan,
    /// To decide whether it keeps its slot.
    Continuation,
}

impl Drop for RunningStep {
    fn drop(&mut self) {
        self.future.abort();
    }
}

impl OpenJob {
    pub fn new(job: AdmittedJob) -> OpenJob {
        let job = Rc::new(job);
        let updates = Updates::new(Rc::clone(&job));
        OpenJob {
            judging: Judging::new(job),
            updates,
            sandbox: None,
            moved_at: Instant::now(),
            running: BTreeMap::new(),
            awaited_transfer: None,
            kept_files: Vec::new(),
            upload_waits: 0,
            lost_files_in: BTreeSet::new(),
        }
    }

    pub fn job(&self) -> &AdmittedJob {
        &self.judging.job
    }

    /// The key of the transfer without which it cannot go on.
    pub fn needed_transfer(&self) -> Option<&str> {
        self.awaited_transfer.as_deref().or(self.job().uploaded_data().filter(|_| self.judging.needs_download()))
    }

    pub fn is_in(&self, sandbox: &str) -> bool {
        self.sandbox.as_deref() == Some(sandbox)
    }

    pub fn demand<'a>(&'a self, able: &mut AbleSandboxes<'a>, purpose: Purpose, may_borrow: bool) -> Demand<'a> {
        let mut demand = Demand { neighbours: self.judging.neighbours(), is_preparing: true, ..Demand::default() };
        if let Some(sandbox) = &self.sandbox {
            let next = self.judging.next_step(sandbox);
            demand.is_in_step = self.running.contains_key(&next);
            demand.is_preparing = !matches!(next, Step::Case(_));
            if let (Step::Case(index), Some(running)) = (next, self.running.get(&next))
                && running.began_at.elapsed() >= STARVED_AFTER
            {
                demand.is_starved = able.runner(sandbox).is_some_and(|runner| self.judging.awaits_input(index, runner));
            }
            demand.further_cases = if may_borrow { self.further_cases(sandbox).count() } else { 0 };
        }
        // Other sandboxes matter only if the job can move there, or would leave its own for one of them.
        let can_move = !demand.is_in_step || demand.is_starved;
        let others_matter = can_move && (purpose == Purpose::Plan || self.judging.refuses_sandboxes());
        let own = self.sandbox.as_deref().filter(|_| !others_matter);
        let mut usable = able.for_job(self.job(), own);
        if self.judging.needs_most_slots() {
            usable = able.with_most_slots(self.job(), &usable);
        }
        demand.placement = self.judging.placement(usable);
        demand
    }

    /// Ends the steps for which the job has no slot any more, and returns those that must start.
    pub fn follow(&mut self, grant: Option<Grant<'_>>) -> Vec<Step> {
        let granted_sandbox = grant.map(|grant| grant.sandbox);
        if self.sandbox.as_deref() != granted_sandbox {
            if let Some(left) = &self.sandbox {
                Counter::SlotSeconds.add(left, self.moved_at.elapsed().as_secs_f64());
            }
            self.moved_at = Instant::now();
            self.running.clear();
            // Any number of jobs may wait for a slot, so they must hold no processes.
            self.judging.end_idle_sandboxes();
            self.sandbox = granted_sandbox.map(str::to_owned);
        }
        let Some(Grant { sandbox, slots }) = grant else { return Vec::new() };
        let next = std::iter::once(self.judging.next_step(sandbox));
        let mut steps: Vec<Step> = next.chain(self.further_cases(sandbox)).take(slots).collect();
        self.running.retain(|step, _| steps.contains(step));
        steps.retain(|step| !self.running.contains_key(step));
        steps
    }

    fn further_cases(&self, sandbox: &str) -> impl Iterator<Item = Step> {
        self.judging.further_cases(sandbox, |step| self.running.contains_key(&step))
    }
}
