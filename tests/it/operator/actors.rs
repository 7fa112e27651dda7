//! Actors: the status that each process reports, and the operator commands that it executes.

use judge_relay_lab::variables::ADMIN_TOKEN;
use judge_relay_store::delivery::instances;
use judge_relay_supervision::{ActorState, FailureKind, Registry};
use serde_json::{Value, json};

use crate::harness::app::{InProcess, TestApp};
use crate::harness::command::run_on;
use crate::harness::database::{rows, until};
use crate::harness::engine::PATIENCE;

const ACTORS: &str = "/v1/admin/actors";

async fn restarted(registry: &Registry, name: &str, restarts: u64) {
    let is_back = |registry: &Registry| {
        let status = registry.status(name).unwrap();
        status.restarts == restarts && status.state == ActorState::Running
    };
    tokio::time::timeout(PATIENCE, registry.until(is_back)).await.unwrap_or_else(|_| panic!("{name} is not back"));
}

fn obeyed(lines: &[u8]) -> Vec<bool> {
    let lines: Value = serde_json::from_slice(lines).unwrap();
    lines.as_array().unwrap().iter().map(|line| line["obeyed"] == true).collect()
}

#[actix::test]
async fn two_services_report_their_actors_and_execute_a_command_and_fail_on_purpose_only_where_they_may() {
    let app = TestApp::builder().variable("JUDGE_RELAY_DRILLS", "true").in_process().await;
    let other = InProcess::start(app.replica_variables(&[("JUDGE_RELAY_DRILLS", "false")]));
    let url = app.database_url();
    let post = async |path: &str, body: &Value| app.act(ADMIN_TOKEN, &other.url(path), body).await;
    let client = &app.database.client;
    let actors_of = other.registry.snapshot().len();
    let reported = format!("select count(*) from instance_actors where jsonb_array_length(actors) = {actors_of}");
    until(client, &reported, "2").await;
    let list = app.read(&other.url(ACTORS), ADMIN_TOKEN).await;
    let reported = list["items"].as_array().unwrap();
    assert_eq!(reported.len(), 2, "{list}");
    assert_eq!(reported.iter().filter(|process| process["drills"] == true).count(), 1, "{list}");
    let names: Vec<&Value> = reported[0]["actors"].as_array().unwrap().iter().map(|actor| &actor["name"]).collect();
    assert!(names.contains(&&json!("Steward")) && names.contains(&&json!("OutboxPoller")), "{names:?}");

    let registries = [&app.registry, &other.registry];
    let answer = post(&format!("{ACTORS}/OutboxPoller:restart"), &Value::Null).await.json_with(202);
    assert_eq!(answer["orders"].as_array().unwrap().len(), 2, "{answer}");
    // Steward executes a command for its own restart exactly once.
    let restart = run_on(url, &["actors", "--json", "restart", "Steward"]);
    assert_eq!((restart.status.code(), obeyed(&restart.stdout)), (Some(0), vec![true, true]), "{restart:?}");
    for registry in registries {
        restarted(registry, "OutboxPoller", 1).await;
        restarted(registry, "Steward", 1).await;
        assert!(registry.snapshot().iter().all(|actor| actor.last_failure.is_none()));
    }

    let crash = format!("{ACTORS}/PelReaper:crash");
    let answer = post(&crash, &json!({"how": "panic"})).await.json_with(409);
    assert!(answer["detail"].as_str().unwrap().contains("JUDGE_RELAY_DRILLS=true"), "{answer}");
    let willing = rows(client, "select instance_id from instance_actors where drills").await.remove(0);
    let answer = post(&crash, &json!({"how": "panic", "instance": willing})).await.json_with(202);
    assert_eq!(answer["orders"][0]["instance_id"], willing, "{answer}");
    restarted(registries[0], "PelReaper", 1).await;
    let failure = registries[0].status("PelReaper").unwrap().last_failure.unwrap();
    assert_eq!((failure.kind, &*failure.text), (FailureKind::Panic, "panicked: on purpose"));
    let stop = run_on(url, &["actors", "crash", "PelReaper", "--how", "stop", "--instance", &willing]);
    assert_eq!(stop.status.code(), Some(0), "{stop:?}");
    restarted(registries[0], "PelReaper", 2).await;
    assert_eq!(registries[1].status("PelReaper").unwrap().restarts, 0);

    until(
        client,
        "select max((actor ->> 'restarts')::int) from instance_actors, jsonb_array_elements(actors) actor",
        "2",
    )
    .await;
    let list = String::from_utf8(run_on(url, &["actors", "list"]).stdout).unwrap();
    assert!(list.replace("\n ", "").lines().any(|row| row.contains("PelReaper") && row.contains("stop at ")), "{list}");
    assert!(list.contains("Owns the step from the outbox into Redis Streams."), "{list}");
    let nobody = run_on(url, &["actors", "restart", "Nobody"]);
    let said = String::from_utf8(nobody.stderr).unwrap();
    assert!(nobody.status.code() == Some(1) && said.contains("the actors are ArchiveWriter, "), "{said}");
    let record = "select action, target, details ->> 'count' from operator_actions order by at limit 3";
    let expected = ["actor.restart OutboxPoller 2", "actor.restart Steward 2", "actor.crash PelReaper 0"];
    assert_eq!(rows(client, record).await, expected);
}

#[actix::test]
async fn a_replica_is_named_by_its_host_and_a_crash_of_all_warns() {
    let service =
        TestApp::builder().variable("JUDGE_RELAY_DRILLS", "true").variable("HOSTNAME", "relay-0").serve().await;
    let client = &service.database.client;
    until(client, "select count(*) from instance_actors where jsonb_array_length(actors) > 0", "1").await;
    let crash = |options: &[&str]| {
        let output =
            service.command(&["actors", "crash", "PelReaper", "--how", "stop"]).args(options).output().unwrap();
        (output.status.code().unwrap(), String::from_utf8(output.stderr).unwrap())
    };
    assert_eq!(crash(&["--instance", "relay-0"]), (0, String::new()));
    assert_eq!(crash(&["--all"]), (0, String::new()));
    let (code, warning) = crash(&[]);
    assert!(code == 0 && warning.contains("warning: this crashes PelReaper in every replica (relay-0)"), "{warning}");
    let (code, refusal) = crash(&["--instance", "relay-1"]);
    assert!(code == 1 && refusal.contains("the running ones are: relay-0 ("), "{refusal}");

    instances::heartbeat(&service.database.pool, uuid::Uuid::new_v4(), "relay-0").await.unwrap();
    let (code, refusal) = crash(&["--instance", "relay-0"]);
    assert!(code == 1 && refusal.contains("several replicas have that host name"), "{refusal}");
    assert_eq!(rows(client, "select count(*) from actor_orders").await, ["3"]);
}
