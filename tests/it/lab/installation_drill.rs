//! `drill installation` against running services: it passes, notices faults, and leaves no token.

use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};

use judge_relay_lab::variables::ADMIN_TOKEN;
use judge_relay_supervision::FailureKind;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};

use crate::harness::app::{InProcess, Processes, TestApp};
use crate::harness::database::{connect, rows, until};

const LIVE_TOKENS: &str = "select count(*) from api_tokens where revoked_at is null";

fn drill(service: &TestApp<Processes>, options: &[&str]) -> Command {
    let mut command = service.command(&["drill", "installation", "--json", "--url", &service.base]);
    command.args(options).stdout(Stdio::piped()).stderr(Stdio::piped());
    command
}

/// Returns when the load is running.
fn running(service: &TestApp<Processes>, options: &[&str]) -> Child {
    let mut child = drill(service, options).spawn().unwrap();
    let mut progress = BufReader::new(child.stderr.take().unwrap()).lines();
    assert!(progress.any(|line| line.unwrap() == "the load is running"), "{:?}", child.wait_with_output());
    child
}

fn report(child: Child) -> Value {
    let output = child.wait_with_output().unwrap();
    let report: Value = serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{output:?}"));
    assert_eq!(output.status.code(), Some(i32::from(report["ok"] != true)), "{report}");
    report
}

fn terminated(child: Child) -> Value {
    kill_process(Pid::from_child(&child), Signal::TERM).unwrap();
    report(child)
}

fn assert_passed(report: &Value) {
    let counts = [&report["verdicts"], &report["events"]];
    assert!(report["ok"] == true && report["submissions"] != 0 && counts == [&report["submissions"]; 2], "{report}");
}

fn assert_problem(report: &Value, words: &str) {
    assert!(report["ok"] == false && report["problems"].to_string().contains(words), "{report}");
}

#[actix::test]
#[ignore = "slow"]
async fn each_actor_crashes_where_it_may_and_restarts_elsewhere() {
    let service = TestApp::builder().serve().await;
    let other =
        InProcess::start(service.replica_variables(&[("JUDGE_RELAY_DRILLS", "true"), ("BASE_URL", &service.base)]));
    let database = &service.database.client;
    until(database, "select count(*) from instance_actors", "2").await;

    let report = report(drill(&service, &[]).spawn().unwrap());
    assert_passed(&report);
    let actors = other.registry.snapshot();
    assert_eq!([&report["restarts"], &report["crashes"]], [&json!(actors.len()); 2], "{report}");
    for actor in actors {
        assert_eq!((actor.restarts, actor.last_failure.unwrap().kind), (1, FailureKind::Panic), "{}", actor.name);
    }
    let overlapping = "select count(*) from actor_orders a join actor_orders b on a.ordered_at < b.ordered_at and a.obeyed_at > b.ordered_at";
    assert_eq!(rows(database, overlapping).await, ["0"]);
    assert_eq!(rows(database, LIVE_TOKENS).await, ["0"]);
}

#[actix::test]
#[ignore = "slow"]
async fn the_log_says_how_to_get_crashes() {
    let service = TestApp::builder().serve().await;
    let output = service.command(&["drill", "installation", "--url", &service.base]).output().unwrap();
    let log = String::from_utf8_lossy(&output.stdout);
    assert!(log.contains("crashed no actor") && log.contains("env.JUDGE_RELAY_DRILLS=true"), "{output:?}");
}

#[actix::test]
async fn the_load_repeats_what_is_refused_and_reuses_its_tenant() {
    let service = TestApp::builder().serve().await;
    let database = connect(service.database_url()).await;
    let left_over = "insert into api_tokens (token_hash, name, tenant, role, expires_at)
                     values (sha256('c'), 'installation-drill-0', 'installation-drill', 'client', '2001-01-01')";
    rows(&database, left_over).await;
    assert_passed(&report(drill(&service, &["--load-only", "--duration", "1"]).spawn().unwrap()));

    let child = running(&service, &["--load-only", "--rate", "10"]);
    let refuse_once = "create sequence inserts;
        create function refuse() returns trigger language plpgsql as $$
            begin if nextval('inserts') < 4 then raise sqlstate '53100'; end if; return new; end $$;
        create trigger refuse before insert on submissions for each row execute function refuse()";
    database.batch_execute(refuse_once).await.unwrap();
    until(&database, "select last_value > 4 from inserts", "t").await;
    let report = terminated(child);
    assert_passed(&report);
    assert!(report["client_errors"] != 0 && report["errors"]["503"] == report["client_errors"], "{report}");
    assert_eq!(rows(&database, "select distinct tenant from submissions").await, ["installation-drill"]);
    assert_eq!(rows(&database, LIVE_TOKENS).await, ["0"]);
    assert_eq!(rows(&database, "select count(*) from actor_orders").await, ["0"]);
}

#[actix::test]
async fn a_second_verdict_or_an_interruption_fails_the_drill() {
    let service = TestApp::builder().serve().await;
    let database = &service.database.client;
    let child = running(&service, &["--load-only"]);
    let id = rows(database, "select id from submissions where state = 'judged' limit 1").await.remove(0);
    service
        .send("POST", &format!("/v1/admin/submissions/{id}:rejudge?tenant=installation-drill"), ADMIN_TOKEN, &[], "")
        .await;
    until(database, &format!("select verdict_generation from submissions where id = '{id}'"), "2").await;
    assert_problem(&terminated(child), &format!("submission {id} was judged in generation 2"));

    assert_problem(&terminated(running(&service, &[])), "interrupted");
    assert_eq!(rows(database, LIVE_TOKENS).await, ["0"]);
}

#[actix::test]
async fn a_wrong_token_a_foreign_tenant_and_a_standstill_are_named() {
    let service = TestApp::builder().serve().await;
    let database = connect(service.database_url()).await;
    let wrong = report(drill(&service, &[]).env("JUDGE_RELAY_ADMIN_TOKEN", "s3cret").spawn().unwrap());
    assert_problem(&wrong, "JUDGE_RELAY_ADMIN_TOKEN: status 401");
    service.submit("of-the-back-end", "// verdict: ac").await;
    assert_problem(&report(drill(&service, &["--tenant", "default"]).spawn().unwrap()), "submissions of others");
    assert_problem(&report(drill(&service, &["--lane", "nowhere"]).spawn().unwrap()), "$.lane");

    rows(&database, "update lanes set paused = true").await;
    assert_problem(&report(drill(&service, &["--wait", "3"]).spawn().unwrap()), "no verdict arrived within 3 s");
    assert_eq!(rows(&database, "select state from submissions where tenant <> 'default'").await, ["cancelled"]);
    assert_eq!(rows(&database, LIVE_TOKENS).await, ["0"]);
}
