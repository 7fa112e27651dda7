//! JobScheduler: one first-in-first-out queue over the slots of all sandboxes.
//!
//! Boundary: a job runs in a sandbox, which may die or hang.
//! Takes: `Submit` from the HTTP server; `Found`, `Checked` and `Tested` from SandboxMonitor.
//! Leaves: each job's updates and its finish with CallbackSender.
//! If it dies here: it keeps its queue, and the running jobs return to their places in it.
//! Poison: a job that panics, or during which three sandboxes fail, ends as a system error.

mod member;
mod messages;

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::rc::Rc;
use std::sync::Arc;

use actix::fut::wrap_future;
use actix::{Actor, ActorFutureExt, Addr, AsyncContext, Context, SpawnHandle, Supervised};
use judge_relay_supervision::catch_item;
use member::Member;
pub use messages::{Checked, Close, Drain, Found, GetStatus, Refusal, Submit, Tested};
use tokio::time::Instant;

use super::callback_sender::{Callback, CallbackSender};
use crate::job::{CallbackUrls, Job};
use crate::judging::judge;
use crate::metrics::Counter;
use crate::report::{JobReport, Kind};
use crate::sandbox::SandboxError;
use crate::settings::Settings;
use crate::test_data::TestData;

const FAILURES_MAX: u32 = 3;

pub struct JobScheduler {
    settings: Arc<Settings>,
    sender: Addr<CallbackSender>,
    data: Rc<TestData>,
    members: BTreeMap<String, Member>,
    unresolved: Vec<String>,
    /// The number of the last job. Numbers are the order of the queue.
    accepted: u64,
    queue: BTreeMap<u64, Queued>,
    running: BTreeMap<u64, Running>,
    is_draining: bool,
}

#[derive(Clone)]
struct Queued {
    job: Arc<Job>,
    urls: CallbackUrls,
    /// How often a sandbox has failed on it.
    failures: u32,
}

struct Running {
    queued: Queued,
    /// Empty while only its finish is handed over.
    sandbox: String,
    future: SpawnHandle,
}

impl JobScheduler {
    pub fn new(settings: Arc<Settings>, sender: Addr<CallbackSender>) -> JobScheduler {
        JobScheduler {
            data: Rc::new(TestData::new(&settings)),
            settings,
            sender,
            members: BTreeMap::new(),
            unresolved: Vec::new(),
            accepted: 0,
            queue: BTreeMap::new(),
            running: BTreeMap::new(),
            is_draining: false,
        }
    }

    fn load(&self, member: &Member) -> usize {
        self.running.values().filter(|running| running.sandbox == member.name).count()
    }

    /// Gives free slots to the oldest jobs that they can judge; of several sandboxes, the least busy one.
    fn dispatch(&mut self, ctx: &mut Context<Self>) {
        while !self.is_draining {
            let mut free: Vec<_> = self.members.values().map(|member| (self.load(member), member)).collect();
            free.retain(|(load, _)| *load < self.settings.slots);
            free.sort_by_key(|(load, _)| *load);
            let next = self.queue.iter().take_while(|_| !free.is_empty()).find_map(|(number, queued)| {
                let (_, member) = free.iter().find(|(_, member)| member.can_judge(&queued.job))?;
                Some((*number, self.begin(*number, queued.clone(), member, ctx)))
            });
            let Some((number, running)) = next else { return };
            self.queue.remove(&number);
            self.running.insert(number, running);
        }
    }

    fn begin(&self, number: u64, queued: Queued, member: &Member, ctx: &mut Context<Self>) -> Running {
        let Queued { job, urls, .. } = queued.clone();
        let (runner, data, sender) = (Rc::clone(&member.runner), Rc::clone(&self.data), self.sender.clone());
        let judging = async move {
            let update = async |state| sender.send(Callback::update(number, &urls, state)).await.unwrap_or(());
            update("preparing").await;
            let judged = catch_item(judge(&job, &runner, &data, async || update("judging").await)).await;
            judged.unwrap_or_else(|panic| Ok(JobReport::system_error(&job, &format!("the judger {panic}"))))
        };
        let began = Instant::now();
        let judging = wrap_future::<_, Self>(judging).map(move |result, scheduler, ctx| {
            // actix may poll a cancelled future once more, when its job already runs elsewhere.
            if let Entry::Occupied(entry) = scheduler.running.entry(number)
                && entry.get().future == ctx.handle()
            {
                let Running { queued, sandbox, .. } = entry.remove();
                Counter::SlotSeconds.add(&sandbox, began.elapsed().as_secs_f64());
                scheduler.settle(number, queued, &sandbox, result, ctx);
            }
            scheduler.dispatch(ctx);
        });
        Running { queued, sandbox: member.name.clone(), future: ctx.spawn(judging) }
    }

    fn settle(
        &mut self,
        number: u64,
        mut queued: Queued,
        sandbox: &str,
        result: Result<JobReport, SandboxError>,
        ctx: &mut Context<Self>,
    ) {
        let error = match result {
            Ok(report) => return self.finish(number, queued, &report, ctx),
            Err(error) => error,
        };
        if let Some(member) = self.members.get_mut(sandbox) {
            member.fail(error.to_string());
        }
        queued.failures += 1;
        if queued.failures < FAILURES_MAX {
            Counter::Repeats.count(sandbox);
            self.queue.insert(number, queued);
        } else {
            let why = format!("a sandbox failed in each of {FAILURES_MAX} tries; the last was {sandbox}: {error}");
            let report = JobReport::system_error(&queued.job, &why);
            self.finish(number, queued, &report, ctx);
        }
    }

    /// The job counts as running until CallbackSender has its finish, so that no status misses it.
    fn finish(&mut self, number: u64, queued: Queued, report: &JobReport, ctx: &mut Context<Self>) {
        Counter::Jobs.count(&format!("{:?}", report.kind()));
        if let Some(case) = report.cases.first().filter(|case| case.kind == Kind::SystemError) {
            log::warn!("a job ends as a system error: {}", case.message);
        }
        let handing_over = wrap_future::<_, Self>(self.sender.send(Callback::finish(number, &queued.urls, report)));
        let future = ctx.spawn(handing_over.map(move |_, scheduler, _| drop(scheduler.running.remove(&number))));
        self.running.insert(number, Running { queued, sandbox: String::new(), future });
    }

    /// Ends the jobs of a sandbox, and returns them to their places in the queue.
    fn take_back(&mut self, sandbox: &str, ctx: &mut Context<Self>) {
        for (number, running) in self.running.extract_if(.., |_, running| running.sandbox == sandbox) {
            ctx.cancel_future(running.future);
            Counter::Repeats.count(sandbox);
            self.queue.insert(number, running.queued);
        }
    }

    /// Why no sandbox can judge the job. `None` as long as one of them might, after its test or its return.
    fn refusal(&self, job: &Job) -> Option<String> {
        let reasons: Option<Vec<String>> = self.members.values().map(|member| member.refusal(job)).collect();
        reasons?.pop().filter(|_| self.unresolved.is_empty())
    }

    /// Ends the jobs that were accepted before their language failed. The service's next attempt is refused.
    fn finish_hopeless(&mut self, ctx: &mut Context<Self>) {
        let hopeless = self.queue.iter().filter_map(|(number, queued)| Some((*number, self.refusal(&queued.job)?)));
        for (number, reason) in hopeless.collect::<Vec<_>>() {
            if let Some(queued) = self.queue.remove(&number) {
                let report = JobReport::system_error(&queued.job, &reason);
                self.finish(number, queued, &report, ctx);
            }
        }
    }
}

impl Actor for JobScheduler {
    type Context = Context<Self>;

    fn started(&mut self, ctx: &mut Context<Self>) {
        // A restart has dropped their futures.
        let running = std::mem::take(&mut self.running);
        self.queue.extend(running.into_iter().map(|(number, running)| (number, running.queued)));
        self.dispatch(ctx);
    }
}

impl Supervised for JobScheduler {}
