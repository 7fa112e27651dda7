//! SandboxMonitor: finds the sandboxes, checks each repeatedly, and runs the self-tests of its languages.
//!
//! Boundary: none; repeating its work is harmless.
//! Takes: the addresses of `--sandbox`, and the due self-tests from JobScheduler.
//! Leaves: `Found`, `Checked` and `Tested` for JobScheduler.
//! If it dies here: it checks again, and an unfinished self-test is still due.
//! Poison: a sandbox that hangs delays no other's checks, and a slow self-test no job in another language.

pub mod lookup;

use std::cell::Cell;
use std::collections::HashMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use actix::fut::wrap_future;
use actix::{Actor, ActorFutureExt, Addr, AsyncContext, Context, MailboxError, StreamHandler, Supervised};
use futures_util::StreamExt;
use futures_util::future::{AbortHandle, join_all};
use futures_util::stream::FuturesUnordered;
use judge_relay_base::dns::Dns;
use tokio::time::{Instant, sleep, timeout};

use self::lookup::{Discovery, FoundSandbox, Sandboxes, look_up};
use super::job_scheduler::{Checked, DueTest, Found, JobScheduler, Tested};
use super::spread;
use crate::judging::Runner;
use crate::languages::Language;
use crate::sandbox::{Place, Sandbox, SandboxError};
use crate::settings::Settings;
use crate::tasks::Tasks;

const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// The interval while self-tests run, because a job may arrive that needs another one.
const TESTING_INTERVAL: Duration = Duration::from_millis(200);
/// Self-tests at once in one queue of a sandbox. They take memory and time beside its slots.
const TESTS_MAX: usize = 3;
const LOOKUP_INTERVAL: Duration = Duration::from_secs(2);

pub struct SandboxMonitor {
    settings: Arc<Settings>,
    scheduler: Addr<JobScheduler>,
    dns: Arc<Dns>,
    /// One for each source.
    found: Vec<Discovery>,
    watched: HashMap<String, (Arc<dyn Sandbox>, Option<AbortHandle>)>,
    watches: Tasks<Result<(), MailboxError>>,
    /// Between the checks of a working sandbox. It follows the number of sandboxes.
    interval: Rc<Cell<Duration>>,
}

impl SandboxMonitor {
    pub fn new(settings: Arc<Settings>, scheduler: Addr<JobScheduler>) -> SandboxMonitor {
        let found = vec![Discovery::default(); settings.sources.len()];
        SandboxMonitor {
            settings,
            scheduler,
            dns: Arc::default(),
            found,
            watched: HashMap::new(),
            watches: Tasks::default(),
            interval: Rc::new(Cell::new(CHECK_INTERVAL)),
        }
    }

    fn look_up_all(&mut self, ctx: &mut Context<Self>) {
        let settings = Arc::clone(&self.settings);
        let dns = Arc::clone(&self.dns);
        let known = self.found.clone();
        let lookups = async move {
            let found = join_all(settings.sources.iter().map(|source| look_up(source, &dns))).await;
            join_all(known.into_iter().zip(found).map(|(known, found)| known.after(found, Instant::now()))).await
        };
        ctx.spawn(wrap_future::<_, Self>(lookups).map(|found, monitor, ctx| {
            monitor.found = found;
            monitor.watch_all(ctx);
            ctx.run_later(LOOKUP_INTERVAL, Self::look_up_all);
        }));
    }

    /// Tells JobScheduler which sandboxes there are, and watches exactly those.
    fn watch_all(&mut self, ctx: &mut Context<Self>) {
        let mut sandboxes: Sandboxes = self.found.iter().flat_map(|found| found.sandboxes.clone()).collect();
        let removed = self.found.iter().flat_map(|found| found.removed.clone()).collect();
        self.interval.set(spread(CHECK_INTERVAL, sandboxes.len()));
        for (_, (_, watch)) in self.watched.extract_if(|name, _| !sandboxes.contains_key(name)) {
            watch.inspect(AbortHandle::abort);
        }
        for (name, FoundSandbox { sandbox, .. }) in &mut sandboxes {
            // Two sources may have the same server, which must have only one client.
            let (first, watch) = self.watched.entry(name.clone()).or_insert_with(|| (Arc::clone(sandbox), None));
            *sandbox = Arc::clone(first);
            watch.get_or_insert_with(|| {
                let runner = Runner::new(name.clone(), Arc::clone(sandbox), 0);
                self.watches.spawn(watch_one(runner, self.scheduler.clone(), Rc::clone(&self.interval)))
            });
        }
        let sources = self.settings.sources.iter().zip(&self.found);
        let unresolved = sources.filter_map(|(source, found)| match &source.place {
            Place::GoJudge { authority, .. } if found.sandboxes.is_empty() => Some(authority.clone()),
            _ => None,
        });
        let sending = self.scheduler.send(Found { sandboxes, removed, unresolved: unresolved.collect() });
        ctx.spawn(wrap_future::<_, Self>(sending).map(|_, _, _| ()));
    }
}

impl Actor for SandboxMonitor {
    type Context = Context<Self>;

    fn started(&mut self, ctx: &mut Context<Self>) {
        // A restart has dropped the futures.
        self.watches.attach(ctx);
        self.watched.values_mut().for_each(|(_, watch)| *watch = None);
        self.look_up_all(ctx);
    }
}

impl Supervised for SandboxMonitor {}

impl StreamHandler<Result<(), MailboxError>> for SandboxMonitor {
    /// A watch ends only with JobScheduler, and so with the process.
    fn handle(&mut self, _: Result<(), MailboxError>, _: &mut Context<Self>) {}
}

async fn watch_one(
    runner: Runner,
    scheduler: Addr<JobScheduler>,
    interval: Rc<Cell<Duration>>,
) -> Result<(), MailboxError> {
    loop {
        let fault = watch_until_fault(&runner, &scheduler, &interval).await?;
        scheduler.send(Checked { sandbox: runner.name.clone(), fault: Some(fault) }).await?;
        sleep(CHECK_INTERVAL).await;
    }
}

/// Self-tests run one after the other. Those that jobs wait for start at once. Those that have failed
/// before may hang, so they have a queue of their own.
async fn watch_until_fault(
    runner: &Runner,
    scheduler: &Addr<JobScheduler>,
    interval: &Cell<Duration>,
) -> Result<SandboxError, MailboxError> {
    let mut tests = FuturesUnordered::new();
    let mut being_tested = HashMap::new();
    loop {
        if let Err(fault) = runner.sandbox.check().await {
            return Ok(fault);
        }
        let mut due = scheduler.send(Checked { sandbox: runner.name.clone(), fault: None }).await?;
        // The sandbox counts as working from its first test on, so the quick ones come first.
        due.sort_by_cached_key(|test| (!test.is_awaited, has_compiler(&test.language)));
        for test in due {
            let running =
                being_tested.values().filter(|other_has_failed| **other_has_failed == test.has_failed).count();
            let may_start = running == 0 || (test.is_awaited && running < TESTS_MAX);
            if may_start && !being_tested.contains_key(&test.language.name) {
                being_tested.insert(test.language.name.clone(), test.has_failed);
                tests.push(self_test(runner, test));
            }
        }
        match timeout(TESTING_INTERVAL, tests.next()).await {
            Ok(Some(Ok(tested))) => {
                being_tested.remove(&tested.language.name);
                scheduler.send(tested).await?;
            }
            Ok(Some(Err(fault))) => return Ok(fault),
            Ok(None) => sleep(interval.get()).await,
            Err(_still_running) => {}
        }
    }
}

fn has_compiler(language: &Arc<Language>) -> bool {
    language.known_good().is_ok_and(|recipe| !recipe.compile.is_empty())
}

async fn self_test(runner: &Runner, test: DueTest) -> Result<Tested, SandboxError> {
    let DueTest { language, is_expected, limit, .. } = test;
    let result = runner.test(&language, limit).await?;
    let is_absent = result.is_err() && !is_expected && !runner.has_toolchain(&language).await?;
    let warnings = runner.warnings().await?;
    Ok(Tested { sandbox: runner.name.clone(), language, result, is_absent, warnings })
}
