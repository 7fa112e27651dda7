//! JobScheduler: gives the slots of all sandboxes to the lanes by weight, and within a lane to the oldest job.
//!
//! Boundary: a job runs in a sandbox, which may die, hang or be impaired.
//! Takes: `Submit` and `Withdraw` from the HTTP server; `Found`, `Checked` and `Tested` from SandboxMonitor.
//! Leaves: each job's updates and its finish with CallbackSender.
//! If it dies here: it keeps its queue, and the running jobs return to their places in it, with their finished cases.
//! Poison: a job that panics, or at one of whose cases sandboxes fail three times, ends as a system error.

mod held;
mod lanes;
mod member;
mod messages;
mod status;

use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use actix::fut::wrap_future;
use actix::{Actor, ActorFutureExt, Addr, AsyncContext, Context, Supervised};
use futures_util::future::{AbortHandle, abortable};
use held::{Held, Stage};
use judge_relay_protocol::job::result::{Finish, Kind};
use judge_relay_supervision::catch_item;
use lanes::Lanes;
use member::Member;
pub use messages::{Checked, Close, Drain, Found, GetStatus, Refusal, Submit, Tested, Withdraw};
use tokio::time::Instant;
use uuid::Uuid;

use super::callback_sender::{Callback, CallbackSender};
use crate::job::AdmittedJob;
use crate::judging::{Judging, Runner, Stop, deciding_kind, judge, system_error};
use crate::metrics::Counter;
use crate::settings::Settings;
use crate::test_data::TestData;

/// How often due updates are sent, and long jobs are asked to yield.
const TICK: Duration = Duration::from_millis(200);
/// A job keeps its slot at least this long.
const TIME_SLICE: Duration = Duration::from_secs(3);
/// How many ids of ended jobs are remembered, so that a repeated request starts nothing.
const ENDED_MAX: usize = 10_000;
const UNRESOLVED: &str = "the host name has no address; check --sandbox";

pub struct JobScheduler {
    settings: Arc<Settings>,
    sender: Addr<CallbackSender>,
    data: Rc<TestData>,
    members: BTreeMap<String, Member>,
    unresolved: Vec<String>,
    lanes: Lanes,
    /// The number of the last job. The next three maps are by number, which is the order of arrival.
    accepted: u64,
    queue: BTreeMap<u64, Rc<Held>>,
    running: BTreeMap<u64, Running>,
    /// Jobs stay here until CallbackSender has their finish, so that no status misses them.
    finishing: BTreeMap<u64, Rc<Held>>,
    ended: VecDeque<Uuid>,
    is_draining: bool,
}

/// A job in a slot. Dropping this ends its run, and its future is never polled again.
struct Running {
    held: Rc<Held>,
    runner: Rc<Runner>,
    future: AbortHandle,
    began: Instant,
    slice: Slice,
}

impl Drop for Running {
    fn drop(&mut self) {
        self.future.abort();
        Counter::SlotSeconds.add(&self.runner.name, self.began.elapsed().as_secs_f64());
    }
}

/// What a job must have had before it yields: some time, and one run to its end, so that it always advances.
#[derive(Clone, Copy)]
struct Slice {
    until: Instant,
    cases_done: usize,
}

impl JobScheduler {
    pub fn new(settings: Arc<Settings>, sender: Addr<CallbackSender>) -> JobScheduler {
        JobScheduler {
            data: Rc::new(TestData::new(&settings)),
            settings,
            sender,
            members: BTreeMap::new(),
            unresolved: Vec::new(),
            lanes: Lanes::default(),
            accepted: 0,
            queue: BTreeMap::new(),
            running: BTreeMap::new(),
            finishing: BTreeMap::new(),
            ended: VecDeque::new(),
            is_draining: false,
        }
    }

    fn load(&self, member: &Member) -> usize {
        self.running.values().filter(|running| running.runner.name == member.name).count()
    }

    /// The working sandboxes with a free slot, the least busy one first.
    fn free_members(&self) -> Vec<&Member> {
        let is_free = |member: &&Member| !member.has_fault() && self.load(member) < self.settings.slots;
        let mut free: Vec<&Member> = self.members.values().filter(is_free).collect();
        free.sort_by_cached_key(|member| self.load(member));
        free
    }

    /// A job waits for another sandbox rather than return to one that had no room for it.
    fn suits(&self, member: &Member, held: &Held) -> bool {
        let had_room = |member: &Member| held.progress.borrow().lacks_room_in.as_ref() != Some(&member.name);
        let has_better = || self.members.values().any(|other| had_room(other) && other.can_judge(&held.job));
        member.can_judge(&held.job) && (had_room(member) || !has_better())
    }

    /// The jobs that wait or run, with their numbers.
    fn unfinished(&self) -> impl Iterator<Item = (&u64, &Rc<Held>)> {
        self.running.iter().map(|(number, running)| (number, &running.held)).chain(&self.queue)
    }

    fn number_of(&self, id: Uuid) -> Option<u64> {
        self.unfinished().find(|(_, held)| held.job.spec.id == id).map(|(number, _)| *number)
    }

    fn remember_ended(&mut self, id: Uuid) {
        self.ended.push_front(id);
        self.ended.truncate(ENDED_MAX);
    }

    /// Fills the free slots, and lends the rest to the running jobs.
    fn dispatch(&mut self, ctx: &mut Context<Self>) {
        while !self.is_draining {
            let mut firsts = self.first_of_each_lane(&self.free_members());
            let lane = self.lanes.take_turn(|lane| firsts.contains_key(&lane));
            let Some((number, runner)) = lane.and_then(|lane| firsts.remove(&lane)) else { break };
            self.begin(number, runner, None, ctx);
        }
        if self.settings.options.parallel_cases {
            for member in self.members.values() {
                member.runner.idle_slots.set(self.settings.slots.saturating_sub(self.load(member)));
            }
        }
    }

    /// By lane: the oldest waiting job that one of these sandboxes can judge, and the best sandbox for it.
    fn first_of_each_lane(&self, members: &[&Member]) -> BTreeMap<usize, (u64, Rc<Runner>)> {
        let mut firsts = BTreeMap::new();
        for (number, held) in self.queue.iter().take_while(|_| !members.is_empty()) {
            if firsts.contains_key(&held.lane) {
                continue;
            }
            let able = members.iter().filter(|member| self.suits(member, held));
            if let Some(best) = able.min_by_key(|member| !held.progress.borrow().has_programs_in(&member.name)) {
                firsts.insert(held.lane, (*number, Rc::clone(&best.runner)));
            }
        }
        firsts
    }

    fn tick(&mut self, ctx: &mut Context<Self>) {
        self.unfinished().for_each(|(_, held)| held.report_progress());
        if !self.is_draining {
            // The youngest job yields first.
            for number in self.running.keys().rev().copied().collect::<Vec<_>>() {
                self.yield_if_due(number, ctx);
            }
            self.dispatch(ctx);
        }
    }

    /// A job whose slice is over gives its slot to a waiting lane of at least its weight. It loses only unfinished cases.
    fn yield_if_due(&mut self, number: u64, ctx: &mut Context<Self>) {
        let Some(Running { held, runner, slice, .. }) = self.running.get(&number) else { return };
        let Some(member) = self.members.get(&runner.name) else { return };
        if Instant::now() < slice.until || held.cases_done() < slice.cases_done {
            return;
        }
        let mut firsts = self.first_of_each_lane(&[member]);
        firsts.retain(|lane, _| self.lanes.yields_to(held.lane, *lane));
        let lane = self.lanes.take_turn(|lane| firsts.contains_key(&lane));
        if let Some((successor, runner)) = lane.and_then(|lane| firsts.remove(&lane)) {
            self.requeue(number);
            self.begin(successor, runner, None, ctx);
        }
    }

    /// Moves a job from the queue into a slot, with a new slice unless it continues one.
    fn begin(&mut self, number: u64, runner: Rc<Runner>, slice: Option<Slice>, ctx: &mut Context<Self>) {
        let Some(held) = self.queue.remove(&number) else { return };
        let (judging, future) = abortable(run(Rc::clone(&held), Rc::clone(&runner), Rc::clone(&self.data)));
        ctx.spawn(wrap_future::<_, Self>(judging).map(move |result, scheduler, ctx| {
            if let Ok(result) = result {
                scheduler.settle(number, result, ctx);
                scheduler.dispatch(ctx);
            }
        }));
        let began = Instant::now();
        let slice = slice.unwrap_or(Slice { until: began + TIME_SLICE, cases_done: held.cases_done() + 1 });
        self.running.insert(number, Running { held, runner, future, began, slice });
    }

    /// Returns a running job to its place in the queue.
    fn requeue(&mut self, number: u64) -> Option<Running> {
        let running = self.running.remove(&number)?;
        self.queue.insert(number, Rc::clone(&running.held));
        Some(running)
    }

    fn settle(&mut self, number: u64, result: Result<Finish, Stop>, ctx: &mut Context<Self>) {
        let Some(running) = self.requeue(number) else { return };
        let Running { held, runner, slice, .. } = &running;
        let Some(member) = self.members.get_mut(&runner.name) else { return };
        match result {
            Ok(finish) => self.finish(number, &finish, ctx),
            Err(Stop::Job(error)) => self.finish(number, &system_error(&held.job.spec, &format!("{error:#}")), ctx),
            Err(Stop::Repeat { prefers_other_sandbox }) => {
                let able = self.free_members().into_iter().filter(|member| self.suits(member, held));
                let best = able.min_by_key(|member| (member.name == runner.name) == prefers_other_sandbox);
                if let Some(runner) = best.map(|member| Rc::clone(&member.runner)) {
                    // The first run counts as the one that a slice grants.
                    self.begin(number, runner, Some(Slice { cases_done: 0, ..*slice }), ctx);
                }
            }
            Err(Stop::Language { language, reason }) => {
                member.fail_language(&language, reason, log::Level::Warn);
                // The broken toolchain may have made bad programs.
                runner.forget_files();
                held.progress.borrow_mut().forget_programs();
                Counter::Repeats.count(&runner.name);
            }
            Err(Stop::Sandbox(error)) => {
                member.fail(error.to_string());
                if held.progress.borrow_mut().may_try_again() {
                    Counter::Repeats.count(&runner.name);
                } else {
                    let why = format!("a sandbox failed in each try; the last was {}: {error}", runner.name);
                    self.finish(number, &system_error(&held.job.spec, &why), ctx);
                }
            }
        }
    }

    /// Takes a job out of the queue, and hands its finish to CallbackSender.
    fn finish(&mut self, number: u64, finish: &Finish, ctx: &mut Context<Self>) {
        let Some(held) = self.queue.remove(&number) else { return };
        Counter::Jobs.count(&format!("{:?}", deciding_kind(finish)));
        if let Some(case) = finish.result.cases.first().filter(|case| case.kind == Kind::SystemError) {
            log::warn!("a job ends as a system error: {}", case.message);
        }
        let handing_over = wrap_future::<_, Self>(self.sender.send(Callback::finish(&held.job, finish)));
        ctx.spawn(handing_over.map(move |_, scheduler, _| drop(scheduler.finishing.remove(&number))));
        self.remember_ended(held.job.spec.id);
        self.finishing.insert(number, held);
    }

    /// Ends the runs in a sandbox, and returns their jobs to the queue.
    fn take_back(&mut self, sandbox: &str) {
        for (number, running) in self.running.extract_if(.., |_, running| running.runner.name == sandbox) {
            Counter::Repeats.count(sandbox);
            running.held.progress.borrow_mut().forget_programs();
            self.queue.insert(number, Rc::clone(&running.held));
        }
    }

    /// Why no sandbox can judge the job. `None` as long as one of them might, after its test or its return.
    fn refusal(&self, job: &AdmittedJob) -> Option<String> {
        let reasons: Option<Vec<String>> = self.members.values().map(|member| member.refusal(job)).collect();
        reasons?.pop().filter(|_| self.unresolved.is_empty())
    }

    /// Ends the jobs that were accepted before their language failed. The service's next attempt is refused.
    fn finish_hopeless(&mut self, ctx: &mut Context<Self>) {
        let failure = |job: &AdmittedJob| Some(system_error(&job.spec, &self.refusal(job)?));
        let hopeless = self.queue.iter().filter_map(|(number, held)| Some((*number, failure(&held.job)?)));
        for (number, finish) in hopeless.collect::<Vec<_>>() {
            self.finish(number, &finish, ctx);
        }
    }
}

/// One stay of a job in a slot.
async fn run(held: Rc<Held>, runner: Rc<Runner>, data: Rc<TestData>) -> Result<Finish, Stop> {
    held.enter(Stage::Preparing).await;
    let judging = Judging { job: &held.job, runner: &runner, data: &data, progress: &held.progress };
    let judged = catch_item(judge(judging, async || held.enter(Stage::Judging).await)).await;
    judged.unwrap_or_else(|panic| Ok(system_error(&held.job.spec, &format!("the judger {panic}"))))
}

impl Actor for JobScheduler {
    type Context = Context<Self>;

    fn started(&mut self, ctx: &mut Context<Self>) {
        // A restart has dropped the futures of these jobs.
        for (number, running) in std::mem::take(&mut self.running) {
            self.queue.insert(number, Rc::clone(&running.held));
        }
        self.queue.append(&mut self.finishing);
        ctx.run_interval(TICK, Self::tick);
        self.dispatch(ctx);
    }
}

impl Supervised for JobScheduler {}
