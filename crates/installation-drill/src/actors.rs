//! Fails each actor of each replica, one at a time, and waits until it runs again.

use std::cell::Cell;
use std::time::Duration;

use anyhow::{Context, bail, ensure};
use hyper::Method;
use judge_relay_base::visible;
use judge_relay_cli::err;
use judge_relay_protocol::states::ReportedState;
use judge_relay_store::delivery::instances::actors::{ActorSnapshot, InstanceActors};
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};
use uuid::Uuid;

use super::client::{Client, Failure, Page, Request};

const LOOK_EVERY: Duration = Duration::from_millis(200);
/// A command without an answer may have been executed, and six crashes within a minute can end a process.
const TRIES: u32 = 3;
const TRY_AGAIN: Duration = Duration::from_secs(2);

/// Counts the actors that have come back.
#[derive(Default)]
pub(super) struct FailedActors {
    pub(super) restarts: Cell<usize>,
    pub(super) crashes: Cell<usize>,
}

impl FailedActors {
    /// Stops at the first actor that does not come back, so that the other replicas stay whole.
    pub(super) async fn fail_each(&self, admin: &Client) -> anyhow::Result<()> {
        for replica in reporting_replicas(admin).await? {
            let (how, count) = if replica.drills { ("crash", &self.crashes) } else { ("restart", &self.restarts) };
            for actor in &replica.actors {
                let (began, what) = (Instant::now(), format!("{how} of {} on {}", actor.name, replica.hostname));
                fail(admin, &replica, how, &actor.name).await.with_context(|| what.clone())?;
                count.update(|count| count + 1);
                err!("{}: it runs again after {:.1} s", visible::line(&what), began.elapsed().as_secs_f64());
            }
        }
        Ok(())
    }
}

async fn list(admin: &Client) -> Result<Vec<InstanceActors>, Failure> {
    let page: Page<InstanceActors> = admin.call(&Request::new(Method::GET, "/v1/admin/actors")).await?;
    Ok(page.items)
}

/// A replica that was just killed is listed until its heartbeat is stale. So each must either report anew, or leave the list.
async fn reporting_replicas(admin: &Client) -> anyhow::Result<Vec<InstanceActors>> {
    let (first, deadline) = (list(admin).await?, Instant::now() + admin.wait);
    let is_silent = |replica: &&InstanceActors| {
        let is_same =
            |old: &InstanceActors| (old.instance_id, old.reported_at) == (replica.instance_id, replica.reported_at);
        replica.actors.is_empty() || first.iter().any(is_same)
    };
    loop {
        sleep(LOOK_EVERY).await;
        let replicas = list(admin).await?;
        let silent: Vec<&str> = replicas.iter().filter(is_silent).map(|replica| &*replica.hostname).collect();
        if silent.is_empty() && !replicas.is_empty() {
            return Ok(replicas);
        }
        ensure!(
            Instant::now() < deadline,
            "not every replica reports its actors; see the log of: {}",
            silent.join(", ")
        );
    }
}

async fn snapshot(admin: &Client, instance: Uuid, name: &str) -> anyhow::Result<ActorSnapshot> {
    let replica = list(admin).await?.into_iter().find(|replica| replica.instance_id == instance);
    let actor = replica.and_then(|replica| replica.actors.into_iter().find(|actor| actor.name == name));
    actor.context("the replica has ended; see its log, or repeat the drill if a rollout was under way")
}

async fn fail(admin: &Client, replica: &InstanceActors, how: &str, name: &str) -> anyhow::Result<()> {
    let instance = replica.instance_id;
    let before = snapshot(admin, instance, name).await?.restarts;
    let body =
        if replica.drills { json!({ "instance": instance, "how": "panic" }) } else { json!({ "instance": instance }) };
    let command = Request::new(Method::POST, &format!("/v1/admin/actors/{name}:{how}")).body(body);
    for tries in 1..=TRIES {
        match admin.send::<Value>(&command).await {
            Ok(_) => break,
            Err(failure) if failure.is_temporary() && tries < TRIES => sleep(TRY_AGAIN).await,
            Err(failure) => bail!(failure),
        }
    }
    let deadline = Instant::now() + admin.wait;
    loop {
        sleep(LOOK_EVERY).await;
        let actor = snapshot(admin, instance, name).await?;
        if actor.restarts > before && actor.state == ReportedState::Running {
            return Ok(());
        }
        ensure!(
            Instant::now() < deadline,
            "it did not come back within {:?}; see `judge-relay actors list`",
            admin.wait
        );
    }
}
