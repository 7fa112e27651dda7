//! The judging queue: capacity, states and repetitions. `judge` decides the results.

use std::sync::Arc;
use std::time::Duration;

use judge_relay_protocol::CallbackKind;

use super::callbacks::Callback;
use super::clock::seconds;
use super::directive::Ruling;
use super::judge::{self, Judge};
use super::switches::{DuplicateAfter, OddBody};
use super::world::{Job, Shared, World};

/// One judging of a job.
#[derive(Clone)]
pub(super) struct Run {
    pub(super) job: Arc<Job>,
    /// Which judging of this job, from 0.
    pub(super) turn: u32,
}

/// A judging that occupies a slot.
pub(super) struct Held {
    run: Run,
    pub(super) slot: usize,
    pub(super) is_compiled: bool,
}

/// A judging that has begun.
struct Begun {
    number: u64,
    /// Before the first update.
    download: Duration,
    duration: Duration,
}

/// Begins as many judgings as there is capacity for. Those that take no time are over when this returns.
pub(super) fn start(shared: &Arc<Shared>) {
    for begun in shared.change(World::begin_runs) {
        shared.work.start(judge_slowly(shared.clone(), begun));
    }
}

/// Ends the judging that began first, and begins the next one.
pub(super) fn finish_oldest(shared: &Arc<Shared>) {
    shared.change(|world| {
        if let Some(number) = world.held.keys().next().copied() {
            world.end_run(number);
        }
    });
    start(shared);
}

/// Queues judgings that a dead process held.
pub(super) async fn resume_held(shared: Arc<Shared>, runs: Vec<Run>, after: Duration) {
    tokio::time::sleep(after).await;
    // A flush may have taken their jobs away in the meantime.
    shared.with(|world| world.queue.extend(runs.into_iter().filter(|run| world.jobs.contains_key(&run.job.number))));
    start(&shared);
}

async fn judge_slowly(shared: Arc<Shared>, begun: Begun) {
    if !begun.download.is_zero() {
        tokio::time::sleep(begun.download).await;
        shared.change(|world| world.downloaded(begun.number));
    }
    // Preparing is the smaller part of it.
    let preparing = begun.duration.mul_f64(0.2);
    tokio::time::sleep(preparing).await;
    shared.change(|world| world.compiled(begun.number));
    tokio::time::sleep(begun.duration - preparing).await;
    shared.change(|world| world.end_run(begun.number));
    start(&shared);
}

impl World {
    /// Queues the judging of a new job.
    pub(super) fn enqueue(&mut self, job: Arc<Job>) {
        self.queue.push_back(Run { job, turn: 0 });
    }

    fn begin_runs(&mut self) -> Vec<Begun> {
        let mut slow = Vec::new();
        self.connect_judgers();
        while !self.queue.is_empty()
            && let Some(slot) = self.judgers.take_slot()
            && let Some(run) = self.queue.pop_front()
        {
            let number = self.journal.run_began(run.job.number, slot);
            if slot < self.switches.judge_broken {
                self.fail(run.job);
                self.release(number, slot);
                continue;
            }
            let directed = run.job.task.directive.slow;
            let duration = seconds(self.switches.judge_seconds).saturating_add(directed);
            let duration = duration.mul_f64(self.config.timing.judging_scale);
            let download = run.job.task.directive.download.mul_f64(self.config.timing.judging_scale);
            self.held.insert(number, Held { run, slot, is_compiled: false });
            if download.is_zero() {
                self.downloaded(number);
            }
            if download.is_zero() && duration.is_zero() {
                self.compiled(number);
                self.end_run(number);
            } else {
                slow.push(Begun { number, download, duration });
            }
        }
        slow
    }

    /// Sends the first update of a judging, unless a flush has taken it away.
    fn downloaded(&mut self, number: u64) {
        let Some(job) = self.held.get(&number).map(|held| held.run.job.clone()) else { return };
        self.tell_state(&job, "preparing");
    }

    /// Moves a judging from `preparing` to `judging`, unless a flush has taken it away.
    fn compiled(&mut self, number: u64) {
        let Some(held) = self.held.get_mut(&number) else { return };
        held.is_compiled = true;
        let job = held.run.job.clone();
        self.tell_state(&job, "judging");
    }

    /// Ends a judging, unless a flush has taken it away.
    fn end_run(&mut self, number: u64) {
        let Some(held) = self.held.remove(&number) else { return };
        self.conclude(&held.run);
        self.release(number, held.slot);
    }

    fn release(&mut self, number: u64, slot: usize) {
        self.journal.run_ended(number);
        self.judgers.release(slot);
    }

    /// Ends all judgings without a result, and returns them in the order in which they began.
    pub(super) fn abort_runs(&mut self) -> Vec<Run> {
        let held = std::mem::take(&mut self.held);
        held.keys().for_each(|number| self.journal.run_ended(*number));
        held.into_values().map(|held| held.run).collect()
    }

    /// A broken judger fails while it sets up the job's files, which is before its first update.
    fn fail(&mut self, job: Arc<Job>) {
        let judge = Judge { weights: &self.config.weights, measurements: self.config.measurements };
        let body = judge.finish(&job.task, Ruling::SystemError, &mut self.random);
        self.push_callback(Callback::new(job, CallbackKind::Finish, body));
    }

    fn tell_state(&mut self, job: &Arc<Job>, state: &str) {
        if !self.switches.judge_updates {
            return;
        }
        let state = match job.faults.odd_body {
            Some(OddBody::UnknownState) => "bogus",
            _ => state,
        };
        let body: Arc<str> = format!("{{\"state\":\"{state}\"}}").into();
        // Two judgers at once tell every state twice.
        for _ in 0..1 + u32::from(job.faults.twice_at_once) {
            self.push_callback(Callback::new(job.clone(), CallbackKind::Update, body.clone()));
        }
    }

    /// A judging is over: it reports, starts over, or falls silent.
    fn conclude(&mut self, run: &Run) {
        let Run { job, turn } = run;
        if job.faults.lost || job.task.directive.never {
            let number = job.number;
            self.journal.change_job(number, |record| record.lost = true);
            return;
        }
        let rejudge = job.faults.rejudge.unwrap_or_default();
        if job.faults.rejudge.is_some() && turn + 1 < rejudge.runs {
            self.queue.push_back(Run { job: job.clone(), turn: turn + 1 });
            return;
        }
        let (body, other) = self.finish_bodies(job, rejudge.differ);
        let mut finish = Callback::new(job.clone(), CallbackKind::Finish, body.clone());
        let twin = job.faults.twice_at_once.then(|| Callback::new(job.clone(), CallbackKind::Finish, body.clone()));
        let second = match job.faults.duplicate {
            Some(duplicate) if duplicate.after == DuplicateAfter::Acknowledged => {
                finish.second = Some(other);
                None
            }
            Some(_) => Some(Callback::new(job.clone(), CallbackKind::Finish, other)),
            None => None,
        };
        for callback in [Some(finish), twin, second].into_iter().flatten() {
            self.push_callback(callback);
        }
    }

    /// What the finish says, and what a second one would say.
    fn finish_bodies(&mut self, job: &Job, contradicts: bool) -> (Arc<str>, Arc<str>) {
        let config = self.config.clone();
        let judge = Judge { weights: &config.weights, measurements: config.measurements };
        let mut ruling = judge.rule(&job.task, &mut self.random);
        if contradicts {
            ruling = judge::another(ruling);
        }
        let odd = job.faults.odd_body.as_ref().and_then(|odd| judge::odd_finish(odd, &job.task));
        let body = odd.unwrap_or_else(|| judge.finish(&job.task, ruling, &mut self.random));
        let other = match job.faults.duplicate {
            Some(duplicate) if duplicate.differ => judge.finish(&job.task, judge::another(ruling), &mut self.random),
            _ => body.clone(),
        };
        (body, other)
    }
}
