//! SandboxMonitor: finds the sandboxes, checks each every second, and runs the self-tests of its languages.
//!
//! Boundary: a sandbox's condition becomes JobScheduler's knowledge of it.
//! Takes: the addresses of `--sandbox`, and the due self-tests from JobScheduler.
//! Leaves: `Found`, `Checked` and `Tested` for JobScheduler.
//! If it dies here: it checks again, and an unfinished self-test is still due.
//! Poison: a sandbox that hangs delays no other's checks, and a slow self-test no job in another language.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use actix::fut::wrap_future;
use actix::{Actor, ActorFutureExt, Addr, AsyncContext, Context, MailboxError, SpawnHandle, Supervised};
use futures_util::StreamExt;
use futures_util::future::join_all;
use futures_util::stream::FuturesUnordered;
use tokio::time::{sleep, timeout};

use super::job_scheduler::{Checked, DueTest, Found, JobScheduler, Tested};
use crate::judging::Runner;
use crate::languages::Language;
use crate::sandbox::go_judge::GoJudge;
use crate::sandbox::{LOCAL, Place, Sandbox, SandboxError, Source};
use crate::settings::Settings;

const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// The interval while self-tests run, because a job may arrive that needs another one.
const TESTING_INTERVAL: Duration = Duration::from_millis(200);
/// Self-tests at once in one sandbox. They take memory and time beside its slots.
const TESTS_MAX: usize = 3;
const LOOKUP_INTERVAL: Duration = Duration::from_secs(2);
const LOOKUP_LIMIT: Duration = Duration::from_secs(5);
/// The wait for the last check of a sandbox whose address is gone.
const LAST_CHECK_LIMIT: Duration = Duration::from_secs(5);

/// Sandboxes by name.
pub type Sandboxes = BTreeMap<String, FoundSandbox>;

#[derive(Clone)]
pub struct FoundSandbox {
    pub sandbox: Arc<dyn Sandbox>,
    pub slots: usize,
}

pub struct SandboxMonitor {
    settings: Arc<Settings>,
    scheduler: Addr<JobScheduler>,
    /// The sandboxes of each source at its last successful lookup.
    found: Vec<Sandboxes>,
    watched: HashMap<String, (Arc<dyn Sandbox>, Option<SpawnHandle>)>,
}

/// The result of looking up all sources.
struct Lookup {
    /// The sandboxes of each source.
    found: Vec<Sandboxes>,
    /// The sandboxes that were removed on purpose.
    removed: Vec<String>,
}

impl Lookup {
    /// A dead server loses its address too. So only a sandbox that still works after that counts as removed on purpose.
    async fn after(known: Vec<Sandboxes>, mut found: Vec<Sandboxes>) -> Lookup {
        // A failed lookup must not remove sandboxes that work.
        for (found, known) in found.iter_mut().zip(&known).filter(|(found, _)| found.is_empty()) {
            found.clone_from(known);
        }
        let gone = known.into_iter().flatten().filter(|(name, _)| !found.iter().any(|all| all.contains_key(name)));
        let if_working = async |(name, gone): (String, FoundSandbox)| {
            matches!(timeout(LAST_CHECK_LIMIT, gone.sandbox.check()).await, Ok(Ok(()))).then_some(name)
        };
        let removed = join_all(gone.map(if_working)).await.into_iter().flatten().collect();
        Lookup { found, removed }
    }
}

impl SandboxMonitor {
    pub fn new(settings: Arc<Settings>, scheduler: Addr<JobScheduler>) -> SandboxMonitor {
        let found = vec![Sandboxes::new(); settings.sources.len()];
        SandboxMonitor { settings, scheduler, found, watched: HashMap::new() }
    }

    fn look_up_all(&mut self, ctx: &mut Context<Self>) {
        let settings = Arc::clone(&self.settings);
        let known = self.found.clone();
        let lookups = async move { Lookup::after(known, join_all(settings.sources.iter().map(look_up)).await).await };
        ctx.spawn(wrap_future::<_, Self>(lookups).map(|Lookup { found, removed }, monitor, ctx| {
            monitor.found = found;
            monitor.watch_all(removed, ctx);
            ctx.run_later(LOOKUP_INTERVAL, Self::look_up_all);
        }));
    }

    /// Tells JobScheduler which sandboxes there are, and watches exactly those.
    fn watch_all(&mut self, removed: Vec<String>, ctx: &mut Context<Self>) {
        let mut sandboxes: Sandboxes = self.found.iter().flat_map(Sandboxes::clone).collect();
        for (_, (_, watch)) in self.watched.extract_if(|name, _| !sandboxes.contains_key(name)) {
            watch.map(|watch| ctx.cancel_future(watch));
        }
        for (name, FoundSandbox { sandbox, .. }) in &mut sandboxes {
            // The first client of a server stays, because it knows the files there.
            let (first, watch) = self.watched.entry(name.clone()).or_insert_with(|| (Arc::clone(sandbox), None));
            *sandbox = Arc::clone(first);
            watch.get_or_insert_with(|| {
                let runner = Runner::new(name.clone(), Arc::clone(sandbox), 0);
                ctx.spawn(wrap_future::<_, Self>(watch_one(runner, self.scheduler.clone())).map(|_, _, _| ()))
            });
        }
        let sources = self.settings.sources.iter().zip(&self.found);
        let unresolved = sources.filter_map(|(source, found)| match &source.place {
            Place::GoJudge { authority, .. } if found.is_empty() => Some(authority.clone()),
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
        self.watched.values_mut().for_each(|(_, watch)| *watch = None);
        self.look_up_all(ctx);
    }
}

impl Supervised for SandboxMonitor {}

/// The sandboxes that a source stands for now; none if the lookup fails.
pub async fn look_up(source: &Source) -> Sandboxes {
    let with_slots = |sandbox: Arc<dyn Sandbox>| FoundSandbox { sandbox, slots: source.slots };
    let (authority, access) = match &source.place {
        Place::Local(sandbox) => return Sandboxes::from([(LOCAL.to_owned(), with_slots(Arc::clone(sandbox) as _))]),
        Place::GoJudge { authority, access } => (authority, access),
    };
    let found = timeout(LOOKUP_LIMIT, tokio::net::lookup_host(authority)).await;
    let addresses: Vec<SocketAddr> = found.into_iter().flatten().flatten().collect();
    // A server with an address of each family must not count twice.
    let has_ipv4 = addresses.iter().any(SocketAddr::is_ipv4);
    let addresses = addresses.into_iter().filter(|address| address.is_ipv4() == has_ipv4);
    addresses
        .map(|address| (address.to_string(), with_slots(Arc::new(GoJudge::new(address, access.clone())))))
        .collect()
}

/// Ends only with JobScheduler.
async fn watch_one(runner: Runner, scheduler: Addr<JobScheduler>) -> Result<(), MailboxError> {
    loop {
        let fault = watch_until_fault(&runner, &scheduler).await?;
        scheduler.send(Checked { sandbox: runner.name.clone(), fault: Some(fault) }).await?;
        sleep(CHECK_INTERVAL).await;
    }
}

/// Self-tests run one after the other. Those that jobs wait for start at once.
async fn watch_until_fault(runner: &Runner, scheduler: &Addr<JobScheduler>) -> Result<SandboxError, MailboxError> {
    let mut tests = FuturesUnordered::new();
    let mut being_tested = BTreeSet::new();
    loop {
        if let Err(fault) = runner.sandbox.check().await {
            return Ok(fault);
        }
        let mut due = scheduler.send(Checked { sandbox: runner.name.clone(), fault: None }).await?;
        // The sandbox counts as working from its first test on, so the quick ones come first.
        due.sort_by_cached_key(|test| (!test.is_awaited, has_compiler(&test.language)));
        for DueTest { language, is_awaited } in due {
            let may_start = tests.is_empty() || (is_awaited && tests.len() < TESTS_MAX);
            if may_start && being_tested.insert(language.name.clone()) {
                tests.push(self_test(runner, language));
            }
        }
        match timeout(TESTING_INTERVAL, tests.next()).await {
            Ok(Some(Ok(tested))) => {
                being_tested.remove(&tested.language.name);
                scheduler.send(tested).await?;
            }
            Ok(Some(Err(fault))) => return Ok(fault),
            Ok(None) => sleep(CHECK_INTERVAL).await,
            Err(_still_running) => {}
        }
    }
}

fn has_compiler(language: &Arc<Language>) -> bool {
    language.known_good().is_ok_and(|recipe| !recipe.compile.is_empty())
}

async fn self_test(runner: &Runner, language: Arc<Language>) -> Result<Tested, SandboxError> {
    let result = runner.test(&language).await?;
    let warnings = runner.warnings().await?;
    Ok(Tested { sandbox: runner.name.clone(), language, result, warnings })
}

#[cfg(test)]
mod tests {
    use async_trait::async_trait;

    use super::*;
    use crate::content::Content;
    use crate::sandbox::{Beginning, Command, File, Outcome};

    /// It answers only checks, and only unless its name is `dead`.
    struct Named(&'static str);

    #[async_trait(?Send)]
    impl Sandbox for Named {
        async fn check(&self) -> Result<(), SandboxError> {
            if self.0 == "dead" { Err(SandboxError::Unreachable("refused".to_owned())) } else { Ok(()) }
        }

        async fn put(&self, _: &Content) -> Result<File, SandboxError> {
            unreachable!()
        }

        async fn get(&self, _: &File, _: u64) -> Result<Beginning, SandboxError> {
            unreachable!()
        }

        async fn run(&self, _: &[Command<'_>]) -> Result<Vec<Outcome>, SandboxError> {
            unreachable!()
        }
    }

    fn source(names: &[&'static str]) -> Sandboxes {
        let found = |name| FoundSandbox { sandbox: Arc::new(Named(name)), slots: 1 };
        names.iter().map(|name| (name.to_string(), found(*name))).collect()
    }

    #[tokio::test]
    async fn only_a_working_sandbox_counts_as_removed() {
        let known = vec![source(&["dead", "kept", "removed"]), source(&["unresolved"])];
        let lookup = Lookup::after(known, vec![source(&["kept", "new"]), source(&[])]).await;
        assert_eq!(lookup.removed, ["removed"]);
        assert_eq!(Vec::from_iter(lookup.found.iter().flat_map(Sandboxes::keys)), ["kept", "new", "unresolved"]);
    }
}
