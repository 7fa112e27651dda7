//! The messages of JobScheduler, and what it does for each.

use std::cell::LazyCell;
use std::sync::Arc;
use std::time::Duration;

use actix::fut::wrap_future;
use actix::{AsyncContext, Context, Handler, Message, MessageResult, ResponseActFuture};
use futures_util::future::join_all;
use judge_relay_protocol::flow::deferral::Missing;
use judge_relay_protocol::judger_status::JudgerStatus;
use tokio::time::Instant;
use uuid::Uuid;

use super::sandbox_state::SandboxState;
use super::{JobScheduler, OpenJob, UNRESOLVED};
use crate::actors::sandbox_monitor::lookup::{FoundSandbox, Sandboxes};
use crate::digests::Digests;
use crate::job::{AdmittedJob, InvalidJob};
use crate::judging::{PassedTest, Runner};
use crate::languages::Language;
use crate::metrics::Counter;
use crate::network::Route;
use crate::sandbox::{LOCAL, SandboxError};

/// The most jobs that the judger holds, with those whose result is undelivered, unless it has many slots.
const JOBS_MAX: usize = 10_000;
/// More than the service sends unless its cap is set.
const JOBS_PER_SLOT_MAX: usize = 3;
/// The status lists a removed sandbox this long, so that a service that was restarting still learns of it.
const REMOVAL_LISTED_FOR: Duration = Duration::from_secs(600);

#[derive(Message)]
#[rtype("Result<(), Refusal>")]
pub struct Submit {
    pub job: AdmittedJob,
    /// The results that CallbackSender holds.
    pub undelivered: usize,
}

pub enum Refusal {
    /// The judger is draining or full.
    NotNow,
    /// The job cannot start, and another one already waits here for the same language or file.
    Deferred { reason: String, missing: Missing },
    /// No sandbox can judge the request, for this reason.
    Language(InvalidJob),
}

impl Handler<Submit> for JobScheduler {
    type Result = Result<(), Refusal>;

    fn handle(&mut self, Submit { job, undelivered }: Submit, ctx: &mut Context<Self>) -> Self::Result {
        if self.numbers.contains_key(&job.spec.id) {
            return Ok(());
        }
        if self.is_draining || is_full(self.jobs.len() + undelivered, self.sandboxes.values().map(|state| state.slots))
        {
            return Err(Refusal::NotNow);
        }
        if let Some(reason) = self.refusal(&job) {
            return Err(Refusal::Language(reason));
        }
        let mut open = OpenJob::new(job);
        if let Some(deferral) = self.deferral(&open) {
            return Err(deferral);
        }
        if let Some(file) = &open.job().spec.data
            && let Some(archive) = self.data.peek_archive(file, &open.job().reader)
        {
            open.judging.sample_data(&archive);
        }
        self.accepted += 1;
        self.schedule.add(self.accepted, &open.job().spec.origin);
        self.numbers.insert(open.job().spec.id, self.accepted);
        self.jobs.insert(self.accepted, open);
        self.request_plan(ctx);
        Ok(())
    }
}

fn is_full(jobs: usize, slots: impl Iterator<Item = usize>) -> bool {
    jobs >= JOBS_MAX && jobs >= JOBS_PER_SLOT_MAX * slots.sum::<usize>()
}

/// Ends a job at once, without a finish.
#[derive(Message)]
#[rtype("()")]
pub struct Withdraw(pub Uuid);

impl Handler<Withdraw> for JobScheduler {
    type Result = ();

    fn handle(&mut self, Withdraw(id): Withdraw, ctx: &mut Context<Self>) {
        if let Some(number) = self.numbers.get(&id).copied() {
            self.remove(number);
            self.request_plan(ctx);
        }
    }
}

/// All sandboxes that there are now.
#[derive(Message)]
#[rtype("()")]
pub struct Found {
    pub sandboxes: Sandboxes,
    /// The sandboxes that were removed on purpose since the last message.
    pub removed: Vec<String>,
    /// Hosts that have never had an address.
    pub unresolved: Vec<String>,
}

impl Handler<Found> for JobScheduler {
    type Result = ();

    fn handle(&mut self, Found { sandboxes, removed, unresolved }: Found, ctx: &mut Context<Self>) {
        for name in self.sandboxes.keys().filter(|name| !sandboxes.contains_key(*name)).cloned().collect::<Vec<_>>() {
            log::info!("sandbox {name} is no longer among the addresses of its host");
            self.sandboxes.remove(&name);
            self.take_back(&name);
        }
        self.removed.extend(removed.into_iter().map(|name| (name, Instant::now())));
        self.removed.retain(|name, at| at.elapsed() < REMOVAL_LISTED_FOR && !sandboxes.contains_key(name));
        let cache_bytes = self.settings.options.sandbox_cache_bytes;
        let most_slots = self.settings.sources.iter().map(|source| source.slots).max().unwrap_or(1);
        for (name, FoundSandbox { sandbox, slots, is_unlisted }) in sandboxes {
            // An alert sees no increase in a series that begins at 1.
            Counter::UnconfirmedFailures.add(&name, 0.0);
            let state = self.sandboxes.entry(name.clone());
            let state = state.or_insert_with(|| {
                let mut runner = Runner::new(name.clone(), Arc::clone(&sandbox), cache_bytes);
                runner.slots = slots;
                runner.most_slots = most_slots;
                if name != LOCAL {
                    runner.route = Some(Route::new(&self.network));
                    runner.digests = Some(Digests::new(name, sandbox, Arc::clone(&self.accepted_outputs)));
                }
                SandboxState::new(runner, slots)
            });
            state.is_unlisted = is_unlisted;
        }
        self.data.turns.set_slots(self.sandboxes.values().map(|state| state.slots).sum());
        for host in unresolved.iter().filter(|host| !self.unresolved.contains(host)) {
            log::warn!("sandbox {host}: {UNRESOLVED}");
        }
        self.unresolved = unresolved;
        self.finish_hopeless(ctx);
        self.request_plan(ctx);
    }
}

/// The result of a check. The answer lists the self-tests that are due.
#[derive(Message)]
#[rtype("Vec<DueTest>")]
pub struct Checked {
    pub sandbox: String,
    pub fault: Option<SandboxError>,
}

pub struct DueTest {
    pub language: Arc<Language>,
    /// Whether a job needs the language.
    pub is_awaited: bool,
    /// Whether the operator has asked for the language, or it has worked in this sandbox.
    pub is_expected: bool,
    /// Whether its last test has failed.
    pub has_failed: bool,
    pub limit: Duration,
}

impl Handler<Checked> for JobScheduler {
    type Result = Vec<DueTest>;

    fn handle(&mut self, Checked { sandbox, fault }: Checked, ctx: &mut Context<Self>) -> Self::Result {
        let Some(state) = self.sandboxes.get_mut(&sandbox) else { return Vec::new() };
        let Some(fault) = fault else {
            let due = self.settings.languages.all().iter().filter(|language| state.is_due(&language.name));
            let awaited = LazyCell::new(|| languages_of(self.jobs.values()));
            let is_awaited = |language: &Language| awaited.contains(&&language.name);
            let tests = due.map(|language| state.due_test(Arc::clone(language), is_awaited(language)));
            return tests.collect();
        };
        state.fail(&fault);
        if matches!(fault, SandboxError::WorkDiskFull) {
            self.data.forget_files();
            self.release_files(&sandbox);
        }
        self.take_back(&sandbox);
        self.request_plan(ctx);
        Vec::new()
    }
}

fn languages_of<'a>(jobs: impl Iterator<Item = &'a OpenJob>) -> Vec<&'a String> {
    let mut languages = Vec::new();
    for language in jobs.flat_map(|open| open.job().languages()) {
        if !languages.contains(&language) {
            languages.push(language);
        }
    }
    languages
}

/// The result of a self-test.
#[derive(Message)]
#[rtype("()")]
pub struct Tested {
    pub sandbox: String,
    pub language: Arc<Language>,
    /// The error says why the language fails.
    pub result: Result<PassedTest, String>,
    /// Whether it fails only because it isn't installed, and isn't expected to be.
    pub is_absent: bool,
    /// About the set-up of the sandbox.
    pub warnings: Vec<String>,
}

impl Handler<Tested> for JobScheduler {
    type Result = ();

    fn handle(&mut self, Tested { sandbox, language, result, is_absent, warnings }: Tested, ctx: &mut Context<Self>) {
        let has_failed = result.is_err();
        if let Some(state) = self.sandboxes.get_mut(&sandbox) {
            state.record(&language, result, is_absent);
            state.warnings = warnings;
        }
        if has_failed {
            self.finish_hopeless(ctx);
        }
        self.request_plan(ctx);
    }
}

/// Asks for the queue and the sandboxes.
#[derive(Message)]
#[rtype(JudgerStatus)]
pub struct GetStatus;

impl Handler<GetStatus> for JobScheduler {
    type Result = MessageResult<GetStatus>;

    fn handle(&mut self, _: GetStatus, _: &mut Context<Self>) -> Self::Result {
        MessageResult(self.status())
    }
}

/// From now on, no job is accepted or started.
#[derive(Message)]
#[rtype("()")]
pub struct Drain;

impl Handler<Drain> for JobScheduler {
    type Result = ();

    fn handle(&mut self, _: Drain, ctx: &mut Context<Self>) {
        self.is_draining = true;
        if let Some(timer) = self.plan_timer.take() {
            ctx.cancel_future(timer);
            self.dispatch_all();
        }
    }
}

/// Unlike [`GetStatus`], this visits no job.
#[derive(Message)]
#[rtype(bool)]
pub struct IsDraining;

impl Handler<IsDraining> for JobScheduler {
    type Result = bool;

    fn handle(&mut self, _: IsDraining, _: &mut Context<Self>) -> bool {
        self.is_draining
    }
}

/// Ends the running jobs, and deletes the judger's files in the sandboxes.
#[derive(Message)]
#[rtype("()")]
pub struct Close;

impl Handler<Close> for JobScheduler {
    type Result = ResponseActFuture<Self, ()>;

    fn handle(&mut self, _: Close, _: &mut Context<Self>) -> Self::Result {
        self.is_draining = true;
        let sandboxes = std::mem::take(&mut self.sandboxes);
        self.jobs.clear();
        self.numbers.clear();
        Box::pin(wrap_future(async move {
            // The ended jobs release their files when they are polled next.
            tokio::task::yield_now().await;
            let close = async |state: &SandboxState| {
                state.runner.forget_files();
                state.runner.sandbox.close().await
            };
            join_all(sandboxes.values().map(close)).await;
        }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn many_slots_allow_more_jobs() {
        for (slots, jobs_max) in [(0, 10_000), (3_333, 10_000), (10_000, 30_000)] {
            assert_eq!([jobs_max - 1, jobs_max].map(|jobs| is_full(jobs, [slots].into_iter())), [false, true]);
        }
    }
}
