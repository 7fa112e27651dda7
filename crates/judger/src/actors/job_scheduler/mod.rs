//! JobScheduler: holds the jobs, and runs their steps in the slots that `scheduling` gives them.
//!
//! Boundary: a job is running in a sandbox, which may die, hang or run out of memory or disk space.
//! Takes: `Submit` and `Withdraw` from the HTTP server; `Found`, `Checked` and `Tested` from SandboxMonitor.
//! Leaves: each job's updates and its finish with CallbackSender.
//! If it dies here: it keeps its jobs with their finished cases, and starts the interrupted steps again.
//! Poison: a job that panics, or at one of whose cases sandboxes fail three times, ends as a system error.

mod able_sandboxes;
mod dispatch;
mod faults;
mod lag;
mod lending;
mod messages;
mod open_job;
mod probes;
mod sandbox_state;
mod slot_use;
mod status;
mod stuck;
mod transfers;
mod updates;

use std::collections::{BTreeMap, HashMap, VecDeque};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use actix::fut::wrap_future;
use actix::{Actor, ActorFutureExt, Addr, AsyncContext, Context, SpawnHandle, StreamHandler, Supervised};
use judge_relay_judging::job::result::{Finish, Kind};
use lag::Lag;
pub use messages::{Checked, Close, Drain, DueTest, Found, GetStatus, IsDraining, Refusal, Submit, Tested, Withdraw};
use open_job::OpenJob;
use probes::EndedProbe;
use sandbox_state::SandboxState;
use slot_use::SlotUse;
use tokio::time::Instant;
use transfers::{AwaitedTransfer, Transfer};
use uuid::Uuid;

use super::callback_sender::{Callback, CallbackSender, Callbacks};
use crate::digests::AcceptedOutputs;
use crate::job::{AdmittedJob, InvalidJob};
use crate::judging::{Output, Step, StepError, deciding_kind, system_error};
use crate::metrics::Counter;
use crate::network::Network;
use crate::scheduling::{JobNumber, Schedule};
use crate::settings::Settings;
use crate::tasks::Tasks;
use crate::test_data::{TestData, Unavailable};

/// How often due updates are sent, and how often a plan is requested at least.
const TICK: Duration = Duration::from_millis(200);
/// How many ids of ended jobs are remembered, so that a repeated request starts nothing.
const ENDED_MAX: usize = 10_000;
const UNRESOLVED: &str = "the host name has no address; check --sandbox";

pub struct JobScheduler {
    settings: Arc<Settings>,
    sender: Addr<CallbackSender>,
    data: Rc<TestData>,
    transfers: BTreeMap<String, AwaitedTransfer>,
    sandboxes: BTreeMap<String, SandboxState>,
    /// The sandboxes that were recently removed on purpose, and when.
    removed: BTreeMap<String, Instant>,
    unresolved: Vec<String>,
    network: Rc<Network>,
    accepted_outputs: Arc<AcceptedOutputs>,
    slot_use: SlotUse,
    /// The same samples for the link, as if it were one slot.
    link_use: SlotUse,
    schedule: Schedule,
    /// The zero of the schedule's clock.
    created: Instant,
    /// When the last plan ended.
    planned_at: Instant,
    /// Set while a plan waits for the end of the pause.
    plan_timer: Option<SpawnHandle>,
    steps: Tasks<EndedStep>,
    lag: Lag,
    probes: Tasks<EndedProbe>,
    /// The number of the last job.
    accepted: JobNumber,
    jobs: BTreeMap<JobNumber, OpenJob>,
    /// Jobs stay here until CallbackSender has their finish, so that no status misses them.
    finishing: BTreeMap<JobNumber, (Rc<AdmittedJob>, Finish)>,
    /// Of the open jobs and those in `ended`.
    numbers: HashMap<Uuid, JobNumber>,
    ended: VecDeque<Uuid>,
    is_draining: bool,
}

struct EndedStep {
    number: JobNumber,
    step: Step,
    result: Result<Output, StepError>,
}

impl JobScheduler {
    pub fn new(settings: Arc<Settings>, sender: Addr<CallbackSender>) -> JobScheduler {
        JobScheduler {
            data: Rc::new(TestData::new(&settings)),
            settings,
            sender,
            transfers: BTreeMap::new(),
            sandboxes: BTreeMap::new(),
            removed: BTreeMap::new(),
            unresolved: Vec::new(),
            network: Rc::default(),
            accepted_outputs: Arc::default(),
            slot_use: SlotUse::default(),
            link_use: SlotUse::default(),
            schedule: Schedule::default(),
            created: Instant::now(),
            planned_at: Instant::now(),
            plan_timer: None,
            steps: Tasks::default(),
            lag: Lag::default(),
            probes: Tasks::default(),
            accepted: 0,
            jobs: BTreeMap::new(),
            finishing: BTreeMap::new(),
            numbers: HashMap::new(),
            ended: VecDeque::new(),
            is_draining: false,
        }
    }

    fn tick(&mut self, ctx: &mut Context<Self>) {
        self.sample_slot_use();
        self.send_due_updates();
        self.sandboxes.values().for_each(|state| state.runner.forget_expired_programs());
        self.start_due_probes();
        self.start_due_transfers(ctx);
        self.request_plan(ctx);
        self.lag.measure();
    }

    /// Takes the result of a step. Returns the finish if the job has ended.
    fn settle(&mut self, EndedStep { number, step, result }: EndedStep, ctx: &mut Context<Self>) -> Option<Finish> {
        let open = self.jobs.get_mut(&number)?;
        let start = open.running.remove(&step)?.start;
        let sandbox = open.sandbox.clone()?;
        match result {
            Ok(mut output) => {
                // The step may have got a postponed file by itself.
                open.awaited_transfer
                    .take_if(|key| self.transfers.get(key.as_str()).is_some_and(|one| one.postponed.is_some()));
                if output.is_slow() {
                    self.schedule.mark_slow(number);
                }
                if let (Some(evidence), Some(state)) = (output.evidence_mut(), self.sandboxes.get(&sandbox)) {
                    evidence.had_borrower = state.lending.had_borrower_since(start);
                    evidence.is_impaired = state.is_impaired();
                }
                open.judging.record(step, &sandbox, Ok(output))
            }
            Err(StepError::Job(error)) => {
                // The outermost context names the file's field.
                let field = error.to_string();
                match error.downcast() {
                    Ok(Unavailable { wanted, failure }) => {
                        self.await_transfer(number, Transfer::Download { wanted, field }, failure);
                        self.start_due_transfers(ctx);
                        None
                    }
                    Err(error) => open.judging.record(step, &sandbox, Err(error)),
                }
            }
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
        for forgotten in self.ended.drain(self.ended.len().min(ENDED_MAX)..) {
            self.numbers.remove(&forgotten);
        }
        Some(open.judging.job)
    }

    fn finish(&mut self, number: JobNumber, finish: Finish, ctx: &mut Context<Self>) {
        let Some(job) = self.remove(number) else { return };
        let finish = Finish { time_limit_ms: job.spec.program.limits.cpu_ms, ..finish };
        let kind = format!("{:?}", deciding_kind(&finish));
        Counter::Jobs.add_with(&[&kind, &job.user.recipe.language.name], 1.0);
        let ids = &job.log_ids;
        if let Some(case) = finish.result.cases.first().filter(|case| case.kind == Kind::SystemError) {
            log::warn!(
                submission_id = ids.submission, attempt_id:% = ids.attempt;
                "a job ends as a system error: {}",
                case.message
            );
        } else {
            log::debug!(submission_id = ids.submission, attempt_id:% = ids.attempt; "a job ends as {kind}");
        }
        self.finishing.insert(number, (job, finish));
        self.hand_over(number, ctx);
    }

    /// Gives a finish to CallbackSender.
    fn hand_over(&self, number: JobNumber, ctx: &mut Context<Self>) {
        let Some((job, finish)) = self.finishing.get(&number) else { return };
        let sending = wrap_future::<_, Self>(self.sender.send(Callbacks(vec![Callback::finish(job, finish)])));
        ctx.spawn(sending.map(move |_, scheduler, _| drop(scheduler.finishing.remove(&number))));
    }

    /// Why no sandbox can judge the job. `None` as long as one of them might, after its test or its return.
    fn refusal(&self, job: &AdmittedJob) -> Option<InvalidJob> {
        let reasons: Option<Vec<_>> = self.sandboxes.values().map(|state| state.refusal(job)).collect();
        reasons?.pop().filter(|_| self.unresolved.is_empty())
    }

    /// Ends the jobs that were accepted before their language failed. The service's next attempt is refused.
    fn finish_hopeless(&mut self, ctx: &mut Context<Self>) {
        let failure = |job: &AdmittedJob| Some(system_error(&job.spec, &self.refusal(job)?.message));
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
        self.steps.attach(ctx);
        self.probes.attach(ctx);
        self.jobs.values_mut().for_each(|open| open.running.clear());
        self.sandboxes.values_mut().for_each(|state| state.probe.is_running = false);
        self.transfers.values_mut().for_each(|awaited| awaited.running = None);
        self.finishing.keys().for_each(|number| self.hand_over(*number, ctx));
        ctx.run_interval(TICK, Self::tick);
        self.dispatch_all();
    }
}

impl Supervised for JobScheduler {}

impl StreamHandler<EndedStep> for JobScheduler {
    fn handle(&mut self, ended: EndedStep, ctx: &mut Context<Self>) {
        let number = ended.number;
        match self.settle(ended, ctx) {
            Some(finish) => {
                self.finish(number, finish, ctx);
                self.request_plan(ctx);
            }
            None => self.dispatch_one(number, ctx),
        }
    }
}
