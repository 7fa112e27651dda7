//! The restart drill: operator commands make every actor panic, stop and hang under load, and its recovery time is
//! measured. The oracle checks the effect on submissions.

use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::time::{Duration, Instant, SystemTime};

use anyhow::{Context, bail, ensure};
use chrono::{DateTime, Utc};
use futures_util::future::{try_join, try_join_all};
use judge_relay_fake_controller::Random;
use judge_relay_store::Pool;
use judge_relay_store::delivery::instances::actors as store;
use judge_relay_store::delivery::instances::actors::{ActorAction, CommandRequest, IssueOutcome};
use serde::{Deserialize, Serialize};
use tokio::sync::watch;
use uuid::Uuid;

use super::catalogue::calm;
use super::client::{self, Client};
use super::environment::DrillEnvironment;
use super::fault::Plan;
use super::replica_set::ReplicaSet;
use super::report::{DrillReport, Injected};
use super::run::DrillParameters;
use super::speed::MissedLimit;
use super::waiting::PATIENCE;
use super::watch::{Seen, Watcher};
use crate::probe;

/// Shorter than in production, where a drill would wait for a minute each time; it is part of what is measured.
const HANG_AFTER: Duration = Duration::from_secs(6);
/// With less load than this, each actor fails in one way only, and one of them hangs.
const WHOLE_SECONDS: f64 = 20.0;
/// An actor that takes longer to work again is too slow.
const RECOVERY_LIMIT: Duration = Duration::from_secs(60);
const LOOK_EVERY: Duration = Duration::from_millis(100);
const DEEDS: [ActorAction; 3] = [ActorAction::Panic, ActorAction::Stop, ActorAction::Hang];

/// How long an actor took to work again.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Recovery {
    pub actor: String,
    /// How it failed.
    pub how: ActorAction,
    /// From the failure to the end of the next pass, or to the next heartbeat for an actor without passes. A hang
    /// starts at the last heartbeat.
    pub seconds: f64,
}

/// One line for each actor: its name, and the seconds for a panic, a stop and a hang.
pub(super) fn table(recoveries: &[Recovery]) -> Vec<[String; 4]> {
    let actors: BTreeSet<&str> = recoveries.iter().map(|recovery| &*recovery.actor).collect();
    let seconds = |actor: &str, how: ActorAction| {
        let found = recoveries.iter().find(|recovery| recovery.actor == actor && recovery.how == how);
        found.map(|recovery| format!("{:.2}", recovery.seconds)).unwrap_or_default()
    };
    let line = |actor: &str| {
        let [panic, stop, hang] = DEEDS.map(|how| seconds(actor, how));
        [actor.to_owned(), panic, stop, hang]
    };
    actors.into_iter().map(line).collect()
}

/// Runs the load and the failures concurrently.
pub(super) async fn run(parameters: &DrillParameters<'_>) -> anyhow::Result<DrillReport> {
    let hang_after = HANG_AFTER.as_millis().to_string();
    let variables = [("JUDGE_RELAY_DRILLS", "true"), ("JUDGE_RELAY_HANG_AFTER_MS", &hang_after)];
    let variables = variables.map(|(name, value)| (name.to_owned(), value.to_owned())).to_vec();
    let plan = Plan { calm: calm(), variables, ..Plan::default() };
    let environment = DrillEnvironment::start(&plan, parameters).await?;
    let client = Client::new(environment.replicas.urls());
    let watcher = Watcher::new(&environment, parameters)?;
    let submissions = client::submissions(parameters.size.count, parameters.seed);
    let began = SystemTime::now();
    let saboteur = Saboteur::new(&environment, &watcher, parameters.say);
    // Every failure comes under load.
    let load = client.submit_all(&submissions, parameters, || !saboteur.is_done.get());
    let work = watcher.during(Box::pin(try_join(load, saboteur.run(parameters)))).await;
    let standstill = match work {
        Ok(Ok((count, ()))) => watcher.until_settled(count as u64).await,
        Ok(Err(standstill)) => Some(standstill),
        Err(error) => Some(format!("the drill broke off: {error:#}")),
    };
    let mut report = watcher.report(&plan, &client, began, saboteur.last.take()).await?;
    report.violations.splice(..0, standstill);
    report.faults = saboteur.faults.take();
    report.recoveries = saboteur.recoveries.take();
    for slow in report.recoveries.iter().filter(|recovery| recovery.seconds > RECOVERY_LIMIT.as_secs_f64()) {
        let sentence =
            format!("{} took {:.0} s to work again; the limit is {RECOVERY_LIMIT:?}", slow.actor, slow.seconds);
        report.missed_limits.push(MissedLimit(sentence));
    }
    Ok(report)
}

/// Injects failures into actors.
struct Saboteur<'a> {
    environment: &'a DrillEnvironment,
    pool: &'a Pool,
    seen: watch::Receiver<Seen>,
    began: Instant,
    faults: RefCell<Vec<Injected>>,
    recoveries: RefCell<Vec<Recovery>>,
    last: RefCell<Option<SystemTime>>,
    is_done: Cell<bool>,
    say: &'a dyn Fn(&str),
}

impl<'a> Saboteur<'a> {
    fn new(environment: &'a DrillEnvironment, watcher: &'a Watcher<'a>, say: &'a dyn Fn(&str)) -> Saboteur<'a> {
        let (faults, recoveries, last) = (RefCell::default(), RefCell::default(), RefCell::default());
        let (pool, seen) = (watcher.pool(), watcher.subscribe());
        Saboteur {
            environment,
            pool,
            seen,
            began: Instant::now(),
            faults,
            recoveries,
            last,
            is_done: Cell::new(false),
            say,
        }
    }

    /// The failures are dealt to the replicas, which fail concurrently; each actor fails alone in its process.
    async fn run(&self, parameters: &DrillParameters<'_>) -> anyhow::Result<()> {
        let (instances, actors) = self.instances_and_actors().await?;
        let failures = drawn(&actors, parameters.size.seconds >= WHOLE_SECONDS, &mut Random::new(parameters.seed));
        let of_replica = async |number: usize| {
            for (actor, action) in failures.iter().skip(number).step_by(instances.len()) {
                self.fail(number, instances[number], actor, *action).await?;
            }
            anyhow::Ok(())
        };
        try_join_all((0..instances.len()).map(of_replica)).await?;
        self.is_done.set(true);
        Ok(())
    }

    /// The process of each replica, in their order, and the names of the actors that every one of them has.
    async fn instances_and_actors(&self) -> anyhow::Result<(Vec<Uuid>, Vec<String>)> {
        let deadline = Instant::now() + PATIENCE;
        loop {
            let live = store::list(self.pool).await?;
            let of_replica = |number: usize| {
                let name = ReplicaSet::hostname(number);
                live.iter().find(|process| process.hostname == name && !process.actors.is_empty())
            };
            let processes: Option<Vec<_>> = (0..self.environment.replicas.count()).map(of_replica).collect();
            if let Some(processes) = processes
                && let Some(first) = processes.first()
            {
                let actors = first.actors.iter().map(|actor| actor.name.clone()).collect();
                return Ok((processes.iter().map(|process| process.instance_id).collect(), actors));
            }
            ensure!(Instant::now() < deadline, "not every replica has reported its actors");
            tokio::time::sleep(LOOK_EVERY).await;
        }
    }

    async fn fail(&self, replica: usize, instance: Uuid, actor: &str, action: ActorAction) -> anyhow::Result<()> {
        let what = format!("{} of {actor} in replica {}", action.as_str(), replica + 1);
        let (judged, at_seconds) = (self.seen.borrow().judged, self.began.elapsed().as_secs_f64());
        let seconds = self.recovery(replica, instance, actor, action).await.with_context(|| what.clone())?;
        (self.say)(&format!("{what}: works again after {seconds:.2} s ({judged} judged)"));
        self.faults.borrow_mut().push(Injected { at_seconds, judged, what });
        self.recoveries.borrow_mut().push(Recovery { actor: actor.to_owned(), how: action, seconds });
        self.last.replace(Some(SystemTime::now()));
        Ok(())
    }

    async fn recovery(&self, replica: usize, instance: Uuid, actor: &str, action: ActorAction) -> anyhow::Result<f64> {
        let address = self.environment.replicas.addresses.get(replica).context("no such replica")?;
        let instance = instance.to_string();
        let command = CommandRequest { actor, instance: Some(&instance), action, by: "drill" };
        let back = fail_actor(self.pool, *address, &command).await?;
        let unnoticed = if action == ActorAction::Hang { HANG_AFTER } else { Duration::ZERO };
        Ok((back + unnoticed).as_secs_f64())
    }
}

/// Makes an actor of the replica at `address` fail, and waits until it works again. Returns how long that took after
/// its supervisor noticed the failure.
pub async fn fail_actor(pool: &Pool, address: SocketAddr, command: &CommandRequest<'_>) -> anyhow::Result<Duration> {
    let actor = command.actor;
    let before = look(address, actor).await?.restarts;
    match store::issue(pool, command).await? {
        IssueOutcome::Issued(_) => {}
        other => bail!("it was not ordered: {other:?}"),
    }
    let deadline = Instant::now() + PATIENCE;
    let reader = Client::new(vec![format!("http://{address}")]);
    loop {
        // The load has no reads, so this gives SharedReader its work. It fails while that actor is down.
        if actor == "SharedReader" {
            reader.get(&format!("/v1/submissions/{}", Uuid::nil())).await.ok();
        }
        // A busy process may not answer. One that has exited is reported separately, which ends the drill.
        if let Ok(status) = look(address, actor).await
            && status.restarts > before
            && let Some(back) = status.worked_again_after()
        {
            return Ok(back);
        }
        ensure!(Instant::now() < deadline, "it does not work again");
        tokio::time::sleep(LOOK_EVERY).await;
    }
}

/// Which actor fails how, in which order.
fn drawn(actors: &[String], is_whole: bool, random: &mut Random) -> Vec<(String, ActorAction)> {
    let mut failures: Vec<(String, ActorAction)> = if is_whole {
        actors.iter().flat_map(|actor| DEEDS.map(|action| (actor.clone(), action))).collect()
    } else {
        let hung = random.below(actors.len() as u64) as usize;
        let action = |number: usize| if number == hung { ActorAction::Hang } else { DEEDS[number % 2] };
        actors.iter().enumerate().map(|(number, actor)| (actor.clone(), action(number))).collect()
    };
    random.shuffle(&mut failures);
    failures
}

/// An actor as `/readyz` shows it.
#[derive(Deserialize)]
struct Status {
    name: String,
    state: String,
    restarts: u64,
    last_failure: Option<At>,
    last_pass: Option<At>,
}

#[derive(Deserialize)]
struct At {
    at: DateTime<Utc>,
}

#[derive(Deserialize)]
struct Readiness {
    actors: Vec<Status>,
}

impl Status {
    /// How long after its last failure it had done something; none: it has not yet.
    fn worked_again_after(&self) -> Option<Duration> {
        let failed_at = self.last_failure.as_ref()?.at;
        let worked_at = match &self.last_pass {
            Some(pass) => pass.at,
            None => SystemTime::now().into(),
        };
        let after = (worked_at - failed_at).to_std().ok()?;
        (self.state == "running" && !after.is_zero()).then_some(after)
    }
}

/// Asks the process directly, because its report in PostgreSQL is half a second old.
async fn look(address: SocketAddr, actor: &str) -> anyhow::Result<Status> {
    let readiness: Readiness = serde_json::from_slice(probe::get(address, "/readyz").await?.body())?;
    readiness.actors.into_iter().find(|status| status.name == actor).context("the replica has no such actor")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names() -> Vec<String> {
        (0..12).map(|number| format!("Actor{number}")).collect()
    }

    #[test]
    fn every_actor_fails_in_every_way_and_the_seed_decides_the_order() {
        let failures = drawn(&names(), true, &mut Random::new(7));
        assert_eq!(failures, drawn(&names(), true, &mut Random::new(7)));
        assert_ne!(failures, drawn(&names(), true, &mut Random::new(8)));
        for actor in names() {
            assert!(DEEDS.iter().all(|action| failures.contains(&(actor.clone(), *action))), "{actor}");
        }
    }

    #[test]
    fn the_short_form_has_every_actor_fail_once_and_one_of_them_hang() {
        let failures = drawn(&names(), false, &mut Random::new(7));
        assert_eq!(failures.len(), names().len());
        assert_eq!(failures.iter().filter(|(_, action)| *action == ActorAction::Hang).count(), 1);
    }

    #[test]
    fn an_actor_works_again_when_a_pass_has_ended_after_its_failure() {
        let status = |state: &str, pass: &str| -> Status {
            let text = serde_json::json!({
                "name": "A", "state": state, "restarts": 1, "last_failure": {"at": "2030-01-01T00:00:01Z"}, "last_pass": {"at": pass},
            });
            serde_json::from_value(text).expect("a status")
        };
        assert_eq!(status("running", "2030-01-01T00:00:03Z").worked_again_after(), Some(Duration::from_secs(2)));
        assert_eq!(status("running", "2030-01-01T00:00:00Z").worked_again_after(), None);
        assert_eq!(status("starting", "2030-01-01T00:00:03Z").worked_again_after(), None);
    }

    #[test]
    fn the_table_has_a_line_for_each_actor() {
        let recovery = |actor: &str, how, seconds| Recovery { actor: actor.to_owned(), how, seconds };
        let found = [
            recovery("B", ActorAction::Hang, 6.126),
            recovery("A", ActorAction::Panic, 0.1),
            recovery("B", ActorAction::Stop, 0.2),
        ];
        let lines: Vec<String> = table(&found).iter().map(|line| line.join(" ")).collect();
        assert_eq!(lines, ["A 0.10  ", "B  0.20 6.13"]);
    }
}
