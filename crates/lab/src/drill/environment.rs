//! The environment of a drill: private durable stores, the fake controller, the replicas, a load balancer and TCP
//! proxies. Dropping it stops everything.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant, SystemTime};

use anyhow::{Context, anyhow, bail};
use judge_relay_fake_controller::{Config as FakeConfig, FakeController, FakeThread, JournalDetail, Timing};
use judge_relay_store::migrations;

use super::fault::Plan;
use super::load_balancer::LoadBalancer;
use super::trace;
use crate::model::ModelRules;
use crate::ports::free_port;
use crate::replica::Replica;
use crate::spawning::SpawningThread;
use crate::stores::{PrivatePostgres, PrivateRedis, PrivateStoreError, StoreOptions};
use crate::tcp_proxy::TcpProxy;
use crate::variables::variables_for;

/// The service's own prefix of its keys.
pub(super) const PREFIX: &str = "{judge-relay}";
/// The real controller sends failed callbacks again after 40 to 70 seconds; here after 2 to 3.5, so that a drill takes no hour.
pub(super) const RETRY_CLOCK: f64 = 0.05;
/// Twice one replica's pool size, because a killed replica's connections linger briefly.
const CONNECTIONS_OF_REPLICA: usize = 2 * super::oracle::CONNECTIONS_MAX;
/// The drill's own, and PostgreSQL's reserve.
const CONNECTIONS_BESIDE: usize = 20;
const READY_LIMIT: Duration = Duration::from_secs(60);
const LOOK_EVERY: Duration = Duration::from_millis(20);

/// The proxies through which network faults are injected.
pub(super) struct Proxies {
    pub(super) postgres: TcpProxy,
    pub(super) redis: TcpProxy,
    pub(super) controller: TcpProxy,
    pub(super) callbacks: TcpProxy,
}

/// Everything together. The fields are dropped in this order: replicas first, stores last.
pub(super) struct DrillEnvironment {
    pub(super) replicas: Vec<tokio::sync::Mutex<Replica>>,
    pub(super) addresses: Vec<SocketAddr>,
    pub(super) load_balancer: LoadBalancer,
    pub(super) proxies: Option<Proxies>,
    pub(super) controller: FakeThread,
    redis: Arc<Mutex<PrivateRedis>>,
    postgres: Arc<Mutex<PrivatePostgres>>,
    pub(super) redis_url: String,
    pub(super) database_url: String,
    /// The protocol rules that the replicas use.
    pub(super) rules: ModelRules,
}

impl DrillEnvironment {
    /// Starts everything; returns when every replica is ready. Their logs go into `logs`.
    pub(super) async fn start(
        plan: &Plan,
        replicas: usize,
        seed: u64,
        logs: &Path,
    ) -> anyhow::Result<DrillEnvironment> {
        let stores = tokio::task::spawn_blocking(move || {
            let connections = CONNECTIONS_OF_REPLICA * replicas + CONNECTIONS_BESIDE;
            let options = StoreOptions::durable();
            let postgres = options.clone().setting("max_connections", &connections.to_string());
            Ok::<_, PrivateStoreError>((PrivatePostgres::start(&postgres)?, PrivateRedis::start(&options)?))
        });
        let (postgres, redis) = stores.await??;
        let (database_url, redis_url) = (postgres.url(), redis.url());
        // Once, so that the replicas have their tables from the first moment.
        migrations::run(&database_url).await.context("the tables cannot be made")?;
        let controller =
            FakeController::spawn_thread(controller(plan, seed)).context("the fake controller cannot start")?;
        let addresses = (0..replicas).map(|_| Ok(SocketAddr::from(([127, 0, 0, 1], free_port()?))));
        let addresses: Vec<SocketAddr> = addresses.collect::<std::io::Result<_>>()?;
        let load_balancer = LoadBalancer::before(&addresses).await?;
        let (proxies, urls) = lay(plan.has_proxies, &database_url, &redis_url, &controller, &load_balancer).await?;
        let spawner = Arc::new(SpawningThread::start("replicas")?);
        let replica = |(number, address): (usize, &SocketAddr)| {
            let log = logs.join(format!("replica-{}.log", number + 1));
            let mut variables = variables(plan, &urls, address.port());
            variables.push(("HOSTNAME".to_owned(), DrillEnvironment::hostname(number)));
            tokio::sync::Mutex::new(Replica::new(number, variables, Arc::clone(&spawner), log))
        };
        let replicas = addresses.iter().enumerate().map(replica).collect();
        let (redis, postgres) = (Arc::new(Mutex::new(redis)), Arc::new(Mutex::new(postgres)));
        let rules = trace::rules_of(&plan.variables);
        let environment = DrillEnvironment {
            replicas,
            addresses,
            load_balancer,
            proxies,
            controller,
            redis,
            postgres,
            redis_url,
            database_url,
            rules,
        };
        for replica in &environment.replicas {
            replica.lock().await.start()?;
        }
        environment.until_ready(logs).await?;
        Ok(environment)
    }

    async fn until_ready(&self, logs: &Path) -> anyhow::Result<()> {
        let deadline = Instant::now() + READY_LIMIT;
        while self.load_balancer.ready() < self.replicas.len() {
            let anomalies = self.anomalies().await;
            if Instant::now() > deadline || !anomalies.is_empty() {
                bail!("not all replicas are ready; {} {}", anomalies.join("; "), log_tails(logs));
            }
            tokio::time::sleep(LOOK_EVERY).await;
        }
        Ok(())
    }

    /// What a replica calls its host.
    pub(super) fn hostname(replica: usize) -> String {
        format!("replica-{}", replica + 1)
    }

    /// `http://…` of every replica.
    pub(super) fn urls(&self) -> Vec<String> {
        self.addresses.iter().map(|address| format!("http://{address}")).collect()
    }

    /// Replicas that exited unexpectedly.
    pub(super) async fn anomalies(&self) -> Vec<String> {
        let mut anomalies = Vec::new();
        for replica in &self.replicas {
            // One that is locked is being killed or started on purpose.
            if let Ok(mut replica) = replica.try_lock() {
                anomalies.extend(replica.unexpected_exit());
            }
        }
        anomalies
    }

    /// When each live replica was started.
    pub(super) async fn running_since(&self) -> Vec<SystemTime> {
        let mut found = Vec::new();
        for replica in &self.replicas {
            found.extend(replica.lock().await.running_since());
        }
        found
    }

    /// Saves the stores' logs, and returns how many deadlocks PostgreSQL has met.
    pub(super) async fn keep_logs(&self, logs: &Path) -> anyhow::Result<usize> {
        let directory = self.with_postgres(|postgres| Ok(postgres.directory().to_owned())).await?;
        let said = std::fs::read_to_string(directory.join("server.log")).context("PostgreSQL's log cannot be read")?;
        std::fs::write(logs.join("postgresql.log"), &said)?;
        let directory = self.with_redis(|redis| Ok(redis.directory().to_owned())).await?;
        std::fs::copy(directory.join("server.log"), logs.join("redis.log")).context("Redis's log cannot be kept")?;
        Ok(said.matches("deadlock detected").count())
    }

    /// Does something to PostgreSQL that takes a while.
    pub(super) async fn with_postgres<T: Send + 'static>(
        &self,
        act: impl FnOnce(&mut PrivatePostgres) -> anyhow::Result<T> + Send + 'static,
    ) -> anyhow::Result<T> {
        with(&self.postgres, act).await
    }

    /// Does something to Redis that takes a while.
    pub(super) async fn with_redis<T: Send + 'static>(
        &self,
        act: impl FnOnce(&mut PrivateRedis) -> anyhow::Result<T> + Send + 'static,
    ) -> anyhow::Result<T> {
        with(&self.redis, act).await
    }
}

/// On a thread of its own: the TCP proxies and the clients live on this one.
async fn with<S: Send + 'static, T: Send + 'static>(
    store: &Arc<Mutex<S>>,
    act: impl FnOnce(&mut S) -> anyhow::Result<T> + Send + 'static,
) -> anyhow::Result<T> {
    let store = Arc::clone(store);
    let acted = tokio::task::spawn_blocking(move || match store.lock() {
        Ok(mut store) => act(&mut store),
        Err(_) => Err(anyhow!("an earlier fault left the store in an unknown state")),
    });
    acted.await?
}

pub(super) fn controller(plan: &Plan, seed: u64) -> FakeConfig {
    let mut switches = plan.calm.clone();
    if let Some(always) = plan.always {
        (always.set)(&mut switches);
    }
    let timing = Timing { judging_scale: 1.0, ..Timing::scaled(RETRY_CLOCK) };
    // Everything is kept: the oracle must see every job.
    FakeConfig { timing, seed, switches, journal: JournalDetail::Records { max: 4_000_000 }, ..FakeConfig::default() }
}

/// Where the service finds what it needs.
struct Urls {
    database: String,
    redis: String,
    controller: String,
    /// Where the controller finds the service.
    callback_base: SocketAddr,
}

async fn lay(
    has_proxies: bool,
    database_url: &str,
    redis_url: &str,
    controller: &FakeThread,
    load_balancer: &LoadBalancer,
) -> anyhow::Result<(Option<Proxies>, Urls)> {
    if !has_proxies {
        let (database, redis) = (database_url.to_owned(), redis_url.to_owned());
        return Ok((
            None,
            Urls { database, redis, controller: controller.base_url(), callback_base: load_balancer.address() },
        ));
    }
    let (postgres, database) = TcpProxy::before_postgresql(database_url).await?;
    let (redis, through_redis) = TcpProxy::before_redis(redis_url).await?;
    let to_controller = TcpProxy::before(controller.address()).await?;
    let direct = controller.address().to_string();
    let through_proxy = controller.base_url().replace(&direct, &to_controller.address().to_string());
    let callbacks = TcpProxy::before(load_balancer.address()).await?;
    let urls = Urls { database, redis: through_redis, controller: through_proxy, callback_base: callbacks.address() };
    Ok((Some(Proxies { postgres, redis, controller: to_controller, callbacks }), urls))
}

fn variables(plan: &Plan, urls: &Urls, port: u16) -> Vec<(String, String)> {
    let mut variables = variables_for(&urls.database, &urls.redis, &urls.controller, port);
    // Callbacks come through the load balancer, whichever replica made the job.
    let own = [
        ("BASE_URL", format!("http://{}", urls.callback_base)),
        ("JUDGE_RELAY_RETRY_BASE_MS", "200".to_owned()),
        ("JUDGE_RELAY_RETRY_MAX_MS", "2000".to_owned()),
        // A finish that waited in Redis and was forgotten there is only missed at its attempt's deadline, by default after ten minutes.
        ("JUDGE_RELAY_DEADLINE_QUEUE_MS", "60000".to_owned()),
        ("JUDGE_RELAY_DEADLINE_FLOOR_MS", "60000".to_owned()),
    ];
    let own = own.into_iter().map(|(name, value)| (name.to_owned(), value));
    for (name, value) in own.chain(plan.variables.iter().cloned()) {
        variables.retain(|(other, _)| *other != name);
        variables.push((name, value));
    }
    variables
}

/// The last log line of each replica.
fn log_tails(logs: &Path) -> String {
    let files = std::fs::read_dir(logs).into_iter().flatten().flatten().map(|entry| entry.path());
    let last = |path: PathBuf| Some(std::fs::read_to_string(path).ok()?.lines().last()?.to_owned());
    files.filter_map(last).collect::<Vec<_>>().join("; ")
}
