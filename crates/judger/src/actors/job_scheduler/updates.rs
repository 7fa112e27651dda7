//! The updates that tell the service of a job's progress.

use std::rc::Rc;
use std::time::Duration;

use judge_relay_judging::job::result::Update;
use tokio::time::Instant;

use super::JobScheduler;
use crate::actors::callback_sender::{Callback, Callbacks};
use crate::job::AdmittedJob;
use crate::judging::Step;

/// The shortest time before an update with a new number of cases. A shorter job so costs the service no further write.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(1);
/// An unchanged update is repeated this often, which renews the job's deadline. Every step of a job has a time limit
/// or a least speed, or waits for steps that have, so this cannot hide a job that hangs.
const RENEWAL_INTERVAL: Duration = Duration::from_secs(5);
/// With more started jobs, each reports its progress less often. The updates would otherwise delay the results.
const JOBS_AT_FULL_RATE: usize = 50;

pub struct Updates {
    job: Rc<AdmittedJob>,
    /// `None` until the job has had a slot.
    last: Option<SentUpdate>,
}

#[derive(Clone, Copy, PartialEq, PartialOrd)]
enum Stage {
    Preparing,
    Judging,
}

#[derive(Clone, Copy)]
struct SentUpdate {
    stage: Stage,
    cases_done: Option<usize>,
    at: Instant,
}

impl Updates {
    pub fn new(job: Rc<AdmittedJob>) -> Updates {
        Updates { job, last: None }
    }

    pub fn has_started(&self) -> bool {
        self.last.is_some()
    }

    /// The update for a step that starts, unless the job has reached its stage before.
    pub fn before(&mut self, step: Step) -> Option<Callback> {
        let stage = if matches!(step, Step::Case(_) | Step::Grade(_)) { Stage::Judging } else { Stage::Preparing };
        if self.last.is_some_and(|last| last.stage >= stage) {
            return None;
        }
        let update = SentUpdate { stage, cases_done: None, at: Instant::now() };
        self.last = Some(update);
        Some(self.callback(update))
    }

    /// The update that is due, if there is one.
    fn due(&self, cases_done: usize, jobs: usize) -> Option<SentUpdate> {
        let last = self.last?;
        let cases_done = (last.stage == Stage::Judging).then_some(cases_done);
        let interval = if cases_done == last.cases_done { RENEWAL_INTERVAL } else { progress_interval(jobs) };
        (last.at.elapsed() >= interval).then(|| SentUpdate { cases_done, at: Instant::now(), ..last })
    }

    fn callback(&self, SentUpdate { stage, cases_done, .. }: SentUpdate) -> Callback {
        let state = match stage {
            Stage::Preparing => "preparing",
            Stage::Judging => "judging",
        };
        let cases_total = cases_done.map(|_| self.job.spec.cases.len());
        Callback::update(&self.job, &Update { state: state.to_owned(), cases_done, cases_total })
    }
}

fn progress_interval(jobs: usize) -> Duration {
    (PROGRESS_INTERVAL * jobs as u32 / JOBS_AT_FULL_RATE as u32).clamp(PROGRESS_INTERVAL, RENEWAL_INTERVAL)
}

impl JobScheduler {
    /// All go in one message, because hundreds can be due, and a mailbox is small. If it is full, they stay due.
    pub(super) fn send_due_updates(&mut self) {
        let jobs = self.jobs.values().filter(|open| open.updates.has_started()).count();
        let due =
            self.jobs.values_mut().filter_map(|open| Some((open.updates.due(open.judging.cases_done(), jobs)?, open)));
        let due: Vec<_> = due.collect();
        let callbacks = due.iter().map(|(update, open)| open.updates.callback(*update)).collect();
        if !due.is_empty() && self.sender.try_send(Callbacks(callbacks)).is_ok() {
            due.into_iter().for_each(|(update, open)| open.updates.last = Some(update));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn many_jobs_report_less_often() {
        let intervals = [1, 50, 51, 250, 251].map(|jobs| progress_interval(jobs).as_millis());
        assert_eq!(intervals, [1_000, 1_000, 1_020, 5_000, 5_000]);
    }
}
