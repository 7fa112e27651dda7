//! A simulated judge.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use uuid::Uuid;

use super::{Case, Kind};
use crate::controller::Time;
use crate::controller::report::SystemStatus;
use crate::fair_order::FairTag;
use crate::flow::deferral::{Missing, must_defer};
use crate::judger_status::{HeldJob, JobState, JudgerStatus, SandboxStatus};
use crate::link::FailingTransfer;
use crate::random::Random;

const SLOW_UPDATE: Duration = Duration::from_millis(200);

#[derive(Clone, Copy, Debug)]
pub struct Job {
    pub id: Uuid,
    pub lane: usize,
    pub user: FairTag,
    /// The problem, if its test data is missing.
    pub broken_problem: Option<u32>,
    pub published_at: Time,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Callback {
    Update,
    Finish,
}

fn name_of(problem: u32) -> &'static str {
    &"abcdefghijklmnopqrstuvwxyz"[problem as usize..][..1]
}

#[derive(Default)]
pub struct Judge {
    pub queue: VecDeque<Job>,
    pub stuck: Vec<Job>,
    pub busy_slots: usize,
    callbacks: BTreeMap<(Time, Callback, Uuid), Job>,
    /// By user, the jobs in a slot.
    running: BTreeMap<FairTag, usize>,
}

impl Judge {
    /// Returns false if it defers the job.
    pub fn accept(&mut self, job: Job) -> bool {
        let Some(problem) = job.broken_problem else {
            self.queue.push_back(job);
            return true;
        };
        let stuck: Vec<&str> = self.stuck.iter().filter_map(|held| held.broken_problem).map(name_of).collect();
        let is_kept = !must_defer(name_of(problem), &stuck);
        self.stuck.extend(is_kept.then_some(job));
        is_kept
    }

    pub fn next_callback(&mut self, now: Time) -> Option<(Callback, Job)> {
        let ((_, callback, _), job) = self.callbacks.first_entry().filter(|first| first.key().0 <= now)?.remove_entry();
        if callback == Callback::Finish {
            self.busy_slots -= 1;
            self.running.entry(job.user).and_modify(|jobs| *jobs -= 1);
        }
        Some((callback, job))
    }

    /// Gives a free slot to a job. The judger prefers users who have none.
    pub fn start_next(&mut self, case: &Case, random: &mut Random, now: Time) -> Option<Job> {
        if self.busy_slots == case.slots {
            return None;
        }
        let has_no_slot = |job: &Job| self.running.get(&job.user).is_none_or(|jobs| *jobs == 0);
        let preferred = if case.judge == Kind::Judger { self.queue.iter().position(has_no_slot) } else { None };
        let job = self.queue.remove(preferred.unwrap_or(0))?;
        self.busy_slots += 1;
        *self.running.entry(job.user).or_default() += 1;

        let preparing = case.preparing[random.below(case.preparing.len() as u64) as usize];
        let prepared_at = now + Duration::from_secs_f64(preparing * (0.9 + 0.2 * random.fraction()));
        let finish_at = prepared_at + Duration::from_secs_f64(case.judging * (0.5 + random.fraction()));
        let update_at = if random.happens(case.slow_updates) { prepared_at + SLOW_UPDATE } else { prepared_at };
        if case.has_updates && update_at < finish_at {
            self.callbacks.insert((update_at, Callback::Update, job.id), job);
        }
        self.callbacks.insert((finish_at, Callback::Finish, job.id), job);
        Some(job)
    }

    pub fn report(&self, case: &Case, before: Option<&SystemStatus>, now: Time) -> Option<SystemStatus> {
        let mut report = before.cloned().unwrap_or_default();
        match case.judge {
            Kind::Heng => None,
            Kind::ObservedHeng => {
                report.at = now;
                report.queued = self.queue.len();
                Some(report)
            }
            Kind::Judger => Some(report.with_judger(self.status(case), now, now)),
        }
    }

    fn status(&self, case: &Case) -> JudgerStatus {
        let queued = self.queue.iter().map(|job| HeldJob { id: job.id, state: JobState::Queued, missing: None });
        let stuck = self.stuck.iter().map(|job| HeldJob {
            id: job.id,
            state: JobState::Blocked,
            missing: job.broken_problem.map(Missing),
        });
        let failing = |problem| FailingTransfer { missing: Missing(problem), error: String::new(), failing_ms: 0 };
        JudgerStatus {
            failing_transfers: self.stuck.iter().filter_map(|job| job.broken_problem).map(failing).collect(),
            queued: self.queue.len() + self.stuck.len(),
            running: self.busy_slots,
            jobs: queued.chain(stuck).collect(),
            sandboxes: vec![SandboxStatus { slots: case.slots, load: self.busy_slots, ..SandboxStatus::default() }],
            ..JudgerStatus::default()
        }
    }
}
