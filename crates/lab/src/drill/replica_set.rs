//! The replicas of a drill, behind a load balancer. Dropping the set kills them.

use std::collections::HashMap;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, ensure};
use judge_relay_config::CONNECTIONS_MIN;
use tokio::sync::{Mutex, MutexGuard};

use super::fault::Plan;
use super::load_balancer::LoadBalancer;
use super::oracle::{CONNECTIONS_MAX, Job, Observations};
use super::run::DrillParameters;
use super::status_reader::StatusReader;
use super::waiting::PATIENCE;
use crate::ports::free_port;
use crate::probe::is_ready;
use crate::replica::Replica;
use crate::spawning::SpawningThread;
use crate::variables::variables_for;

/// More than twice the minute after which the service deletes the consumers of a dead process.
const CONSUMERS_GO_AFTER: Duration = Duration::from_secs(150);
const LOOK_EVERY: Duration = Duration::from_millis(20);
/// The load balancer must notice a draining replica before that replica stops listening.
const PROBE_READY_EVERY: Duration = Duration::from_millis(100);
/// For a short drill in which a callback may fail.
const PROBE_READY_RARELY: Duration = Duration::from_secs(1);

/// Where a replica finds what it needs.
#[derive(Clone)]
pub(super) struct Urls {
    pub(super) database: String,
    pub(super) redis: String,
    pub(super) controller: String,
}

pub(super) struct ReplicaSet {
    replicas: Vec<Mutex<Replica>>,
    pub(super) addresses: Vec<SocketAddr>,
    pub(super) load_balancer: LoadBalancer,
    pub(super) status: StatusReader,
    /// The connections to PostgreSQL that one replica may hold.
    pub(super) connections_max: usize,
    logs: Vec<PathBuf>,
}

impl ReplicaSet {
    /// Replicas that do not run yet. `urls` gets the number of each.
    pub(super) async fn new(
        plan: &Plan,
        parameters: &DrillParameters<'_>,
        urls: impl Fn(usize) -> Urls,
    ) -> anyhow::Result<ReplicaSet> {
        let addresses = (0..parameters.size.replicas).map(|_| Ok(SocketAddr::from(([127, 0, 0, 1], free_port()?))));
        let addresses: Vec<SocketAddr> = addresses.collect::<std::io::Result<_>>()?;
        let probes_rarely = parameters.is_short && !plan.callbacks_stay_answered;
        let probe_ready_every = if probes_rarely { PROBE_READY_RARELY } else { PROBE_READY_EVERY };
        let load_balancer = LoadBalancer::before(&addresses, probe_ready_every).await?;
        let spawner = Arc::new(SpawningThread::start("replicas")?);
        let log = |number| parameters.logs.join(format!("{}.log", ReplicaSet::hostname(number)));
        let logs: Vec<PathBuf> = (0..addresses.len()).map(log).collect();
        let replica = |(number, address): (usize, &SocketAddr)| {
            let Urls { database, redis, controller } = urls(number);
            let variables = variables_for(&database, &redis, &controller, address.port());
            let name = format!("replica {}", number + 1);
            let mut replica =
                Replica::of_command(name, None, &["serve"], variables, Arc::clone(&spawner), logs[number].clone());
            replica.set("HOSTNAME", Some(ReplicaSet::hostname(number)));
            Mutex::new(replica)
        };
        let replicas = addresses.iter().enumerate().map(replica).collect();
        let status = StatusReader::start(urls_of(&addresses), plan);
        let mut set = ReplicaSet { replicas, addresses, load_balancer, status, connections_max: CONNECTIONS_MAX, logs };
        // Callbacks come through the load balancer, whichever replica made the job.
        set.set_variable("BASE_URL", &format!("http://{}", set.load_balancer.address()));
        if parameters.is_short {
            // Starting further connections and threads would cost more than a small load does.
            set.connections_max = CONNECTIONS_MIN as usize;
            set.set_variable("JUDGE_RELAY_DATABASE_CONNECTIONS", &CONNECTIONS_MIN.to_string());
            set.set_variable("JUDGE_RELAY_HTTP_WORKERS", "1");
        }
        for (name, value) in &plan.variables {
            set.set_variable(name, value);
        }
        Ok(set)
    }

    /// Sets a variable of every replica, from its next start on.
    pub(super) fn set_variable(&mut self, name: &str, value: &str) {
        for replica in &mut self.replicas {
            replica.get_mut().set(name, Some(value.to_owned()));
        }
    }

    /// What a replica calls its host.
    pub(super) fn hostname(number: usize) -> String {
        format!("replica-{}", number + 1)
    }

    pub(super) fn count(&self) -> usize {
        self.replicas.len()
    }

    /// `http://…` of every replica.
    pub(super) fn urls(&self) -> Vec<String> {
        urls_of(&self.addresses)
    }

    /// One replica. While it is locked, its exit counts as intended.
    pub(super) async fn lock(&self, number: usize) -> anyhow::Result<MutexGuard<'_, Replica>> {
        Ok(self.replicas.get(number).context("no such replica")?.lock().await)
    }

    /// Starts those that do not run, and does not wait for them.
    pub(super) async fn start_dead(&self) -> anyhow::Result<()> {
        for replica in &self.replicas {
            replica.lock().await.start_if_dead()?;
        }
        Ok(())
    }

    /// Kills a replica and starts it again, and does not wait for it.
    pub(super) async fn kill_and_start(&self, number: usize) -> anyhow::Result<()> {
        let mut replica = self.lock(number).await?;
        replica.kill()?;
        replica.start()
    }

    /// Waits until a replica is ready and gets connections from the load balancer. Errors quote its log.
    pub(super) async fn until_ready(&self, number: usize) -> anyhow::Result<()> {
        let deadline = Instant::now() + PATIENCE;
        // The load balancer's last probe may have been answered by the replica's previous process.
        while !(self.load_balancer.is_ready(number) && is_ready(self.addresses[number]).await.unwrap_or(false)) {
            let exit = unexpected_exit(&self.replicas[number]);
            ensure!(
                exit.is_none() && Instant::now() < deadline,
                "{}: {}",
                exit.unwrap_or_else(|| format!("replica {} is not ready", number + 1)),
                std::fs::read_to_string(&self.logs[number]).unwrap_or_default().lines().last().unwrap_or("no log")
            );
            tokio::time::sleep(LOOK_EVERY).await;
        }
        Ok(())
    }

    /// Replicas that exited unexpectedly.
    pub(super) fn anomalies(&self) -> Vec<String> {
        self.replicas.iter().filter_map(unexpected_exit).collect()
    }

    /// What the oracle needs to know, if Redis has forgotten no event.
    pub(super) async fn observations(&self, answered: HashMap<String, String>, jobs: Option<Vec<Job>>) -> Observations {
        let mut running_since = Vec::new();
        for replica in &self.replicas {
            running_since.extend(replica.lock().await.running_since());
        }
        Observations {
            answered,
            jobs,
            running_since,
            consumers_go_after: CONSUMERS_GO_AFTER,
            events_may_be_lost: false,
        }
    }
}

fn urls_of(addresses: &[SocketAddr]) -> Vec<String> {
    addresses.iter().map(|address| format!("http://{address}")).collect()
}

fn unexpected_exit(replica: &Mutex<Replica>) -> Option<String> {
    replica.try_lock().ok()?.unexpected_exit()
}
