//! SandboxMonitor: finds the sandboxes, checks each every second, and runs the self-tests of its languages.
//!
//! Boundary: a sandbox's condition becomes JobScheduler's knowledge of it.
//! Takes: the addresses of `--sandbox`, and the due self-tests from JobScheduler.
//! Leaves: `Found`, `Checked` and `Tested` for JobScheduler.
//! If it dies here: it checks again, and an unfinished self-test is still due.
//! Poison: a sandbox that hangs delays no other's checks.

use std::collections::{BTreeMap, HashMap};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use actix::fut::wrap_future;
use actix::{Actor, ActorFutureExt, Addr, AsyncContext, Context, MailboxError, SpawnHandle, Supervised};
use futures_util::future::join_all;
use tokio::time::{sleep, timeout};

use super::job_scheduler::{Checked, Found, JobScheduler, Tested};
use crate::judging::Runner;
use crate::sandbox::go_judge::GoJudge;
use crate::sandbox::{Sandbox, SandboxError, Source};
use crate::settings::Settings;

const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// Also the longest wait for one lookup.
const LOOKUP_INTERVAL: Duration = Duration::from_secs(5);

/// Sandboxes by name.
pub type Sandboxes = BTreeMap<String, Arc<dyn Sandbox>>;

pub struct SandboxMonitor {
    settings: Arc<Settings>,
    scheduler: Addr<JobScheduler>,
    /// The sandboxes of each source at its last successful lookup.
    found: Vec<Sandboxes>,
    watched: HashMap<String, (Arc<dyn Sandbox>, Option<SpawnHandle>)>,
}

impl SandboxMonitor {
    pub fn new(settings: Arc<Settings>, scheduler: Addr<JobScheduler>) -> SandboxMonitor {
        let found = vec![Sandboxes::new(); settings.sources.len()];
        SandboxMonitor { settings, scheduler, found, watched: HashMap::new() }
    }

    fn look_up_all(&mut self, ctx: &mut Context<Self>) {
        let settings = Arc::clone(&self.settings);
        let lookups = async move { join_all(settings.sources.iter().map(look_up)).await };
        ctx.spawn(wrap_future::<_, Self>(lookups).map(|lookups, monitor, ctx| {
            // A failed lookup must not remove sandboxes that work.
            for (known, found) in monitor.found.iter_mut().zip(lookups).filter(|(_, found)| !found.is_empty()) {
                *known = found;
            }
            monitor.watch_all(ctx);
            ctx.run_later(LOOKUP_INTERVAL, Self::look_up_all);
        }));
    }

    /// Tells JobScheduler which sandboxes there are, and watches exactly those.
    fn watch_all(&mut self, ctx: &mut Context<Self>) {
        let mut sandboxes: Sandboxes = self.found.iter().flat_map(Sandboxes::clone).collect();
        for (_, (_, watch)) in self.watched.extract_if(|name, _| !sandboxes.contains_key(name)) {
            watch.map(|watch| ctx.cancel_future(watch));
        }
        for (name, sandbox) in &mut sandboxes {
            // The first client of a server stays, because it knows the files there.
            let (first, watch) = self.watched.entry(name.clone()).or_insert_with(|| (Arc::clone(sandbox), None));
            *sandbox = Arc::clone(first);
            watch.get_or_insert_with(|| {
                let (name, sandbox, scheduler) = (name.clone(), Arc::clone(sandbox), self.scheduler.clone());
                ctx.spawn(wrap_future::<_, Self>(watch_one(name, sandbox, scheduler)).map(|_, _, _| ()))
            });
        }
        let sources = self.settings.sources.iter().zip(&self.found);
        let unresolved = sources.filter_map(|(source, found)| match source {
            Source::GoJudge { authority, .. } if found.is_empty() => Some(authority.clone()),
            _ => None,
        });
        let sending = self.scheduler.send(Found { sandboxes, unresolved: unresolved.collect() });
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
    let (authority, access) = match source {
        Source::Local(sandbox) => return Sandboxes::from([("local".to_owned(), Arc::clone(sandbox) as _)]),
        Source::GoJudge { authority, access } => (authority, access),
    };
    let found = timeout(LOOKUP_INTERVAL, tokio::net::lookup_host(authority)).await;
    let addresses: Vec<SocketAddr> = found.into_iter().flatten().flatten().collect();
    // A server with an address of each family must not count twice.
    let has_ipv4 = addresses.iter().any(SocketAddr::is_ipv4);
    let addresses = addresses.into_iter().filter(|address| address.is_ipv4() == has_ipv4);
    addresses.map(|address| (address.to_string(), Arc::new(GoJudge::new(address, access.clone())) as _)).collect()
}

/// Ends only with JobScheduler.
async fn watch_one(name: String, sandbox: Arc<dyn Sandbox>, scheduler: Addr<JobScheduler>) -> Result<(), MailboxError> {
    let runner = Runner::new(name.clone(), Arc::clone(&sandbox), 0);
    let checked = |fault: Option<SandboxError>| Checked { sandbox: name.clone(), fault };
    loop {
        for language in scheduler.send(checked(sandbox.check().await.err())).await? {
            let test = async { Ok((runner.test(&language).await?, runner.warnings().await?)) };
            let result = tokio::select! {
                result = test => result,
                fault = until_fault(&*sandbox) => Err(fault),
            };
            match result {
                Ok((result, warnings)) => {
                    scheduler.send(Tested { sandbox: name.clone(), language, result, warnings }).await?
                }
                Err(fault) => {
                    scheduler.send(checked(Some(fault))).await?;
                    break;
                }
            }
        }
        sleep(CHECK_INTERVAL).await;
    }
}

async fn until_fault(sandbox: &dyn Sandbox) -> SandboxError {
    loop {
        sleep(CHECK_INTERVAL).await;
        if let Err(fault) = sandbox.check().await {
            return fault;
        }
    }
}
