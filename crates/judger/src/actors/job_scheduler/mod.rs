//! JobScheduler: holds the jobs, and runs their steps in the slots that `scheduling` gives them.
//!
//! Boundary: a job runs in a sandbox, which may die, hang or be impaired.
//! Takes: `Submit` and `Withdraw` from the HTTP server; `Found`, `Checked` and `Tested` from SandboxMonitor.
//! Leaves: each job's updates and its finish with CallbackSender.
//! If it dies here: it keeps its jobs with their finished cases, and starts the interrupted steps again.
//! Poison: a job that panics, or at one of whose cases sandboxes fail three times, ends as a system error.

mod faults;
mod messages;
mod open_job;
mod sandbox_state;
mod status;
mod updates;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use actix::fut::wrap_future;
use actix::{Actor, ActorFutureExt, Addr, AsyncContext, Context, Supervised};
use anyhow::anyhow;
use futures_util::future::abortable;
use judge_relay_protocol::job::result::{Finish, Kind};
use judge_relay_supervision::catch_item;
pub use messages::{Checked, Close, Drain, DueTest, Found, GetStatus, Refusal, Submit, Tested, Withdraw};
use open_job::{OpenJob, RunningStep};
use sandbox_state::SandboxState;
use tokio::time::Instant;
use uuid::Uuid;

use super::callback_sender::{Callback, CallbackSender};
use crate::job::AdmittedJob;
use crate::judging::{Output, Step, StepError, deciding_kind, system_error};
use crate::metrics::Counter;
use crate::scheduling::{Capacity, Demands, JobNumber, Neighbours, Schedule};
use crate::settings::Settings;
use crate::test_data::TestData;

/// How often due updates are sent.
const TICK: Duration = Duration::from_millis(200);
/// How many ids of ended jobs are remembered, so that a repeated request starts nothing.
const ENDED_MAX: usize = 10_000;
const UNRESOLVED: &str = "the host name has no address; check --sandbox";

pub struct JobScheduler {
    settings: Arc<Settings>,
    sender: Addr<CallbackSender>,
    data: Rc<TestData>,
    sandboxes: BTreeMap<String, SandboxState>,
    unresolved: Vec<String>,
    schedule: Schedule,
    /// The zero of the schedule's clock.
    created: Instant,
    /// The number of the last job.
    accepted: JobNumber,
    jobs: BTreeMap<JobNumber, OpenJob>,
    /// Jobs stay here until CallbackSender has their finish, so that no status misses them.
    finishing: BTreeMap<JobNumber, (Rc<AdmittedJob>, Finish)>,
    ended: VecDeque<Uuid>,
    is_draining: bool,
}

impl JobScheduler {
    pub fn new(settings: Arc<Settings>, sender: Addr<CallbackSender>) -> JobScheduler {
        JobScheduler {
            data: Rc::new(TestData::new(&settings)),
            settings,
            sender,
            sandboxes: BTreeMap::new(),
            unresolved: Vec::new(),
            schedule: Schedule::default(),
            created: Instant::now(),
            accepted: 0,
            jobs: BTreeMap::new(),
            finishing: BTreeMap::new(),
            ended: VecDeque::new(),
            is_draining: false,
        }
    }

    fn number_of(&self, id: Uuid) -> Option<JobNumber> {
        self.jobs.iter().find(|(_, open)| open.job().spec.id == id).map(|(number, _)| *number)
    }

    fn tick(&mut self, ctx: &mut Context<Self>) {
        for open in self.jobs.values_mut() {
            open.updates.send_if_due(open.judging.cases_done(), &self.sender);
        }
        self.dispatch(ctx);
    }

    /// Has the slots distributed anew, and ends and starts steps accordingly.
    fn dispatch(&mut self, ctx: &mut Context<Self>) {
        self.plan();
        let mut starting = Vec::new();
        for (number, open) in &mut self.jobs {
            starting.extend(open.follow(self.schedule.grant(*number)).into_iter().map(|step| (*number, step)));
        }
        for (number, step) in starting {
            self.start_step(number, step, ctx);
        }
        self.note_borrowers();
    }

    /// Marks the steps that run beside a borrower.
    fn note_borrowers(&mut self) {
        let borrowers = self.jobs.values().filter(|open| open.running.len() > 1);
        let mut lending: BTreeSet<_> = borrowers.map(|open| open.sandbox.clone()).collect();
        // The build of a header slows its neighbours as a borrower does, so the same rules apply to it.
        let sensitive = self.jobs.values().filter(|open| open.judging.neighbours() != Neighbours::Any);
        let kept_clear: BTreeSet<_> = sensitive.filter_map(|open| open.sandbox.clone()).collect();
        for (name, state) in &self.sandboxes {
            state.runner.forbid_header_builds(kept_clear.contains(name));
            if state.runner.is_building_header() {
                lending.insert(Some(name.clone()));
            }
        }
        for open in self.jobs.values_mut().filter(|open| lending.contains(&open.sandbox)) {
            open.running.values_mut().for_each(|step| step.had_borrower = true);
        }
    }

    fn plan(&mut self) {
        let working = || self.sandboxes.values().filter(|state| !state.has_fault());
        let capacity: Capacity<'_> = working().map(|state| (&*state.name, state.slots)).collect();
        let most_slots = capacity.values().copied().max().unwrap_or(1);
        let borrowed_max = if self.settings.options.parallel_cases { most_slots - 1 } else { 0 };
        let mut demands = Demands::new();
        for (number, open) in self.jobs.iter().filter(|(_, open)| !self.is_draining || open.updates.has_started()) {
            let able = working().filter(|state| state.can_judge(open.job())).map(|state| &*state.name);
            demands.insert(*number, open.demand(able.collect(), borrowed_max));
        }
        self.schedule.plan(self.created.elapsed(), &capacity, &demands);
    }

    fn start_step(&mut self, number: JobNumber, step: Step, ctx: &mut Context<Self>) {
        let Some(open) = self.jobs.get_mut(&number) else { return };
        let Some(state) = open.sandbox.as_ref().and_then(|name| self.sandboxes.get(name)) else { return };
        let update = open.updates.before(step).map(|update| self.sender.send(update));
        let task = open.judging.task(step, &state.runner);
        let data = Rc::clone(&self.data);
        let (running, future) = abortable(async move {
            if let Some(update) = update {
                update.await.unwrap_or(());
            }
            let result = catch_item(task.run(&data)).await;
            result.unwrap_or_else(|panic| Err(StepError::Job(anyhow!("the judger {panic}"))))
        });
        open.running.insert(step, RunningStep { future, had_borrower: false });
        ctx.spawn(wrap_future::<_, Self>(running).map(move |result, scheduler, ctx| {
            let Ok(result) = result else { return };
            if let Some(finish) = scheduler.settle(number, step, result) {
                scheduler.finish(number, finish, ctx);
            }
            scheduler.dispatch(ctx);
        }));
    }

    /// Takes the result of a step. Returns the finish if the job has ended.
    fn settle(&mut self, number: JobNumber, step: Step, result: Result<Output, StepError>) -> Option<Finish> {
        let open = self.jobs.get_mut(&number)?;
        let had_borrower = open.running.remove(&step)?.had_borrower;
        let sandbox = open.sandbox.clone()?;
        match result {
            Ok(mut output) => {
                if output.is_slow() {
                    self.schedule.mark_slow(number);
                }
                if let Some(evidence) = output.evidence_mut() {
                    evidence.had_borrower = had_borrower;
                    evidence.is_impaired = self.sandboxes.get(&sandbox).is_some_and(SandboxState::is_impaired);
                }
                open.judging.record(step, &sandbox, Ok(output))
            }
            Err(StepError::Job(error)) => open.judging.record(step, &sandbox, Err(error)),
            Err(StepError::Sandbox(error)) => self.recover(number, &sandbox, &error),
            Err(StepError::Language { language, reason }) => {
                self.fail_language(number, &sandbox, &language, reason);
                None
            }
        }
    }

    /// Ends a job's steps, and remembers its id.
    fn remove(&mut self, number: JobNumber) -> Option<Rc<AdmittedJob>> {
        let mut open = self.jobs.remove(&number)?;
        open.follow(None);
        self.schedule.remove(number);
        self.ended.push_front(open.job().spec.id);
        self.ended.truncate(ENDED_MAX);
        Some(open.judging.job)
    }

    fn finish(&mut self, number: JobNumber, finish: Finish, ctx: &mut Context<Self>) {
        let Some(job) = self.remove(number) else { return };
        Counter::Jobs.count(&format!("{:?}", deciding_kind(&finish)));
        if let Some(case) = finish.result.cases.first().filter(|case| case.kind == Kind::SystemError) {
            log::warn!("a job ends as a system error: {}", case.message);
        }
        self.finishing.insert(number, (job, finish));
        self.hand_over(number, ctx);
    }

    /// Gives a finish to CallbackSender.
    fn hand_over(&self, number: JobNumber, ctx: &mut Context<Self>) {
        let Some((job, finish)) = self.finishing.get(&number) else { return };
        let sending = wrap_future::<_, Self>(self.sender.send(Callback::finish(job, finish)));
        ctx.spawn(sending.map(move |_, scheduler, _| drop(scheduler.finishing.remove(&number))));
    }

    /// Why no sandbox can judge the job. `None` as long as one of them might, after its test or its return.
    fn refusal(&self, job: &AdmittedJob) -> Option<String> {
        let reasons: Option<Vec<String>> = self.sandboxes.values().map(|state| state.refusal(job)).collect();
        reasons?.pop().filter(|_| self.unresolved.is_empty())
    }

    /// Ends the jobs that were accepted before their language failed. The service's next attempt is refused.
    fn finish_hopeless(&mut self, ctx: &mut Context<Self>) {
        let failure = |job: &AdmittedJob| Some(system_error(&job.spec, &self.refusal(job)?));
        let hopeless = self.jobs.iter().filter_map(|(number, open)| Some((*number, failure(open.job())?)));
        for (number, finish) in hopeless.collect::<Vec<_>>() {
            self.finish(number, finish, ctx);
        }
    }
}

impl Actor for JobScheduler {
    type Context = Context<Self>;

    fn started(&mut self, ctx: &mut Context<Self>) {
        // A restart has dropped all futures.
        self.jobs.values_mut().for_each(|open| open.running.clear());
        self.finishing.keys().for_each(|number| self.hand_over(*number, ctx));
        ctx.run_interval(TICK, Self::tick);
        self.dispatch(ctx);
    }
}

impl Supervised for JobScheduler {}
