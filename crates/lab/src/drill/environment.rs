//! The environment of a drill: private durable stores, the fake controller, the replicas, a load balancer and TCP
//! proxies. Dropping it stops everything.

use std::path::Path;
use std::sync::{Arc, Mutex};

use anyhow::{Context, anyhow};
use judge_relay_fake_controller::{Config as FakeConfig, FakeController, FakeThread, JournalDetail, Timing};
use judge_relay_store::db::migrations;

use super::fault::Plan;
use super::oracle::{self, Database, Findings, Observations};
use super::replica_set::{ReplicaSet, Urls};
use super::run::DrillParameters;
use super::trace;
use super::watch::final_findings;
use crate::model::ModelRules;
use crate::stores::{PrivatePostgres, PrivateRedis, PrivateStoreError, StoreOptions};
use crate::tcp_proxy::TcpProxy;

/// The service's own prefix of its keys.
pub(super) const PREFIX: &str = "{judge-relay}";
/// The service's role in PostgreSQL, if the plan gives it one.
pub(super) const ROLE: &str = "relay";
/// The real controller sends failed callbacks again after 40 to 70 seconds; here after 2 to 3.5, so that a drill takes no hour.
const RETRY_CLOCK: f64 = 0.05;
/// Twice one replica's pool size, because a killed replica's connections linger briefly.
const CONNECTIONS_OF_REPLICA: usize = 2 * oracle::CONNECTIONS_MAX;
/// The drill's own, and PostgreSQL's reserve.
const CONNECTIONS_BESIDE: usize = 20;
/// A plan's own variables override these.
pub(super) const VARIABLES: [(&str, &str); 4] = [
    ("JUDGE_RELAY_RETRY_BASE_MS", "200"),
    ("JUDGE_RELAY_RETRY_MAX_MS", "2000"),
    // A buffered finish that Redis has lost is only missed at its attempt's deadline, by default after ten minutes.
    ("JUDGE_RELAY_DEADLINE_QUEUE_MS", "60000"),
    ("JUDGE_RELAY_DEADLINE_FLOOR_MS", "60000"),
];

/// The proxies through which network faults are injected.
pub(super) struct Proxies {
    pub(super) postgres: TcpProxy,
    pub(super) redis: TcpProxy,
    pub(super) controller: TcpProxy,
    pub(super) callbacks: TcpProxy,
}

/// Everything together. The fields are dropped in this order: replicas first, stores last.
pub(super) struct DrillEnvironment {
    pub(super) replicas: ReplicaSet,
    pub(super) proxies: Option<Proxies>,
    pub(super) controller: FakeThread,
    redis: Arc<Mutex<PrivateRedis>>,
    postgres: Arc<Mutex<PrivatePostgres>>,
    pub(super) redis_url: String,
    pub(super) database: Database,
    /// The protocol rules that the replicas use.
    pub(super) rules: ModelRules,
}

impl DrillEnvironment {
    /// Starts everything; returns when every replica is ready.
    pub(super) async fn start(plan: &Plan, parameters: &DrillParameters<'_>) -> anyhow::Result<DrillEnvironment> {
        let connections = CONNECTIONS_OF_REPLICA * parameters.size.replicas + CONNECTIONS_BESIDE;
        let stores = tokio::task::spawn_blocking(move || {
            let options = StoreOptions::durable();
            let postgres = options.clone().setting("max_connections", &connections.to_string());
            Ok::<_, PrivateStoreError>((PrivatePostgres::start(&postgres)?, PrivateRedis::start(&options)?))
        });
        let (postgres, redis) = stores.await??;
        let database = Database::new(&postgres.url());
        let mut service_url = postgres.url();
        if plan.has_own_role {
            database.ask(&format!("create role {ROLE} login; alter database postgres owner to {ROLE}")).await?;
            service_url = service_url.replacen("//postgres@", &format!("//{ROLE}@"), 1);
        }
        // Once, so that the replicas have their tables from the first moment.
        migrations::run(&service_url).await.context("the tables cannot be made")?;
        let controller = start_controller(plan, parameters.seed)?;
        let direct = Urls { database: service_url, redis: redis.url(), controller: controller.base_url() };
        let mut plan = plan.clone();
        plan.variables.splice(..0, VARIABLES.map(|(name, value)| (name.to_owned(), value.to_owned())));
        let mut proxies = None;
        let replicas = if plan.has_proxies {
            let (postgres, database) = TcpProxy::before_postgresql(&direct.database).await?;
            let (redis, redis_url) = TcpProxy::before_redis(&direct.redis).await?;
            let to_controller = TcpProxy::before(controller.address()).await?;
            let controller_url =
                direct.controller.replace(&controller.address().to_string(), &to_controller.address().to_string());
            let urls = Urls { database, redis: redis_url, controller: controller_url };
            let mut replicas = ReplicaSet::new(&plan, parameters, |_| urls.clone()).await?;
            let callbacks = TcpProxy::before(replicas.load_balancer.address()).await?;
            replicas.set_variable("BASE_URL", &format!("http://{}", callbacks.address()));
            proxies = Some(Proxies { postgres, redis, controller: to_controller, callbacks });
            replicas
        } else {
            ReplicaSet::new(&plan, parameters, |_| direct.clone()).await?
        };
        replicas.start_dead().await?;
        for number in 0..replicas.count() {
            replicas.until_ready(number).await?;
        }
        Ok(DrillEnvironment {
            replicas,
            proxies,
            controller,
            redis: Arc::new(Mutex::new(redis)),
            postgres: Arc::new(Mutex::new(postgres)),
            redis_url: direct.redis,
            database,
            rules: trace::rules_of(&plan.variables),
        })
    }

    /// What the oracle finds in the end.
    pub(super) async fn examine(&self, observe: impl AsyncFn() -> Observations) -> anyhow::Result<Findings> {
        let redis = (&*self.redis_url, PREFIX);
        let connections_max = self.replicas.connections_max;
        let examine = async || oracle::examine(&self.database, redis, &observe().await, connections_max).await;
        let mut findings = final_findings(examine).await?;
        findings.violations.extend(self.replicas.status.violations().await);
        Ok(findings)
    }

    /// Kills Redis, and starts it again with what it has saved.
    pub(super) async fn kill_and_start_redis(&self) -> anyhow::Result<()> {
        self.with_redis(|redis| Ok(redis.kill().and_then(|()| redis.start_again())?)).await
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

pub(super) fn start_controller(plan: &Plan, seed: u64) -> anyhow::Result<FakeThread> {
    let mut switches = plan.calm.clone();
    if let Some(always) = plan.always {
        (always.set)(&mut switches);
    }
    let timing = Timing { judging_scale: 1.0, ..Timing::scaled(RETRY_CLOCK) };
    // Everything is kept: the oracle must see every job.
    let journal = JournalDetail::Records { max: 4_000_000 };
    let config = FakeConfig { timing, seed, switches, journal, ..FakeConfig::default() };
    FakeController::spawn_thread(config).context("the fake controller cannot start")
}
