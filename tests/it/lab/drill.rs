//! The drills as people run them, and their oracle: what is planted in the tables by hand, it finds.

use std::collections::{BTreeSet, HashMap};
use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, SystemTime};
use std::{fs, thread};

use judge_relay_base::kill_point::KillPoint;
use judge_relay_lab::drill::oracle::{CONNECTIONS_MAX, Database, Findings, Observations, examine};
use judge_relay_lab::drill::{DRILLS, jobs_of};
use serde_json::{Value, json};

use crate::harness::app::{ByHand, TestApp};
use crate::harness::wait::eventually;
use crate::process::demo::{children_of, runs};

fn drill(arguments: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_judge-relay"));
    command.args(["drill", "run"]).args(arguments).stdin(Stdio::null());
    command
}

#[test]
#[ignore = "slow"]
fn a_small_storm_loses_nothing_doubles_nothing_and_tells_its_story() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().to_str().unwrap();
    let arguments = ["storm", "--count", "100", "--replicas", "2", "--duration", "6", "--json", "--report", path];
    let output = drill(&arguments).output().unwrap();
    let said = String::from_utf8_lossy(&output.stderr);
    let report: Value = serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{error}; {said}"));
    let storm = &report["drills"][0];
    assert!(output.status.success() && report["ok"] == true, "{:#}\n{said}", storm["violations"]);
    assert_eq!([&storm["submissions"], &storm["judged"]], [100; 2].map(Value::from).each_ref());
    assert_eq!([&storm["lost"], &storm["doubled"], &storm["parked"]], [0; 3].map(Value::from).each_ref());
    let replayed = json!({ "name": "submissions whose every step the model allows", "value": 100.0, "unit": "" });
    assert!(storm["figures"].as_array().unwrap().contains(&replayed), "{:#}", storm["figures"]);
    assert!(storm["seconds_without_faults"].is_number() && storm["recovery_seconds"].is_number(), "{storm:#}");
    let faults: Vec<&str> =
        storm["faults"].as_array().unwrap().iter().map(|fault| fault["what"].as_str().unwrap()).collect();
    for (what, times) in [("FLUSHALL", 2), ("SIGKILL of PostgreSQL", 1), ("SIGKILL of replica", 2)] {
        assert_eq!(faults.iter().filter(|fault| fault.starts_with(what)).count(), times, "{faults:?}");
    }
    let kept: Value = serde_json::from_str(&fs::read_to_string(directory.path().join("drills.json")).unwrap()).unwrap();
    assert_eq!(kept, report);
    let page = fs::read_to_string(directory.path().join("drills.html")).unwrap();
    assert!(page.contains("<h2>storm</h2>") && page.contains("Everything is as promised."), "{page}");
}

#[test]
fn every_actor_fails_under_load_and_works_again_and_nothing_is_lost() {
    let arguments = ["restart", "--short", "--count", "40", "--replicas", "2", "--duration", "6"];
    let output = drill(&arguments).arg("--json").output().unwrap();
    let said = String::from_utf8_lossy(&output.stderr);
    let report: Value = serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{error}; {said}"));
    let restart = &report["drills"][0];
    // Submissions keep coming while actors fail.
    let is_judged = restart["judged"] == restart["submissions"] && restart["judged"].as_u64() >= Some(40);
    assert!(output.status.success() && is_judged, "{:#}\n{said}", restart["violations"]);
    let recoveries = restart["recoveries"].as_array().unwrap();
    let actors: BTreeSet<&str> = recoveries.iter().map(|recovery| recovery["actor"].as_str().unwrap()).collect();
    assert!(actors.len() == recoveries.len() && actors.len() >= 12, "{actors:?}");
    for how in ["panic", "stop", "hang"] {
        assert!(recoveries.iter().any(|recovery| recovery["how"] == how), "{how}: {recoveries:?}");
    }
}

#[test]
#[ignore = "slow"]
fn real_programs_get_their_verdicts_once_while_the_judger_a_sandbox_and_a_replica_are_killed() {
    let output = drill(&["real-programs", "--count", "120", "--short", "--json"]).output().unwrap();
    let said = String::from_utf8_lossy(&output.stderr);
    let report: Value = serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{error}; {said}"));
    let drill = &report["drills"][0];
    // The drill itself checks that all have a verdict, apart from the hanging ones that it cancels.
    assert!(output.status.success() && drill["submissions"] == 275, "{drill:#}\n{said}");
    assert_eq!(drill["faults"].as_array().unwrap().len(), 14);
    assert!(drill["duplicates_of_judging"].as_u64() > Some(0), "the judger died with jobs: {drill:#}");
}

#[test]
fn a_standby_takes_over() {
    let (_, faults) = clean(&["standby", "--short", "--count", "20", "--duration", "10"]);
    assert_eq!(faults.len(), 5);
}

#[test]
fn failing_links_are_named_and_avoided() {
    let (_, faults) = clean(&["links", "--short", "--seed", "3545"]);
    assert_eq!(faults.len(), 6);
    // No other test has these faults. If the table changes, find a seed that chooses them again.
    for cell in ["callbacks-5xx:", "disk-large:", "sandbox-large:"] {
        assert!(faults.iter().any(|fault| fault.starts_with(cell)), "{faults:?}");
    }
}

#[test]
fn faults_of_the_stores_are_named() {
    let (report, faults) = clean(&["stores", "--short", "--seed", "1", "--count", "10", "--duration", "5"]);
    let cells: BTreeSet<_> = faults.iter().map(|fault| fault.split(':').next()).collect();
    assert_eq!(cells.len(), 3, "{faults:?}");
    assert_eq!(report["judged"], report["submissions"]);
}

#[test]
fn an_overloaded_service_keeps_serving() {
    let (_, faults) = clean(&["overload", "--short", "--count", "150", "--duration", "6"]);
    assert_eq!(faults.len(), 4);
}

#[test]
fn the_run_starts_nothing_if_software_is_missing() {
    let empty = tempfile::tempdir().unwrap();
    let output = drill(&["--all"]).env("PATH", empty.path()).output().unwrap();
    let message = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(1), "{message}");
    for fix in ["apt-get install redis-server", "apt-get install gcc"] {
        assert_eq!(message.matches(fix).count(), 1, "{message}");
    }
    assert!(output.stdout.is_empty() && !message.contains("storm:"), "{message}");
}

#[test]
fn the_list_names_every_drill_with_its_boundary() {
    let output = Command::new(env!("CARGO_BIN_EXE_judge-relay")).args(["drill", "list"]).output().unwrap();
    let list = String::from_utf8(output.stdout).unwrap();
    for drill in DRILLS {
        assert!(list.contains(&format!("{}\n  boundary: ", drill.name)), "{list}");
    }
    assert_eq!(list.contains("cannot run: "), !KillPoint::ARE_BUILT, "{list}");
    let unknown = drill(&["nonsense"]).output().unwrap();
    assert_eq!(unknown.status.code(), Some(2));
    assert!(String::from_utf8_lossy(&unknown.stderr).contains("there is no such drill; there are: storm"));
    assert!(list.contains("variants: unreachable, rejecting, silent, failing\n"), "{list}");
    let unknown = drill(&["recovery", "--variant", "nonsense"]).output().unwrap();
    assert!(!unknown.status.success());
    assert!(String::from_utf8_lossy(&unknown.stderr).contains("recovery has no variant nonsense"));
}

/// Runs a drill in a small form, which must be clean; returns its report and what was injected.
pub fn clean(arguments: &[&str]) -> (Value, Vec<String>) {
    let output = drill(arguments).arg("--json").output().unwrap();
    let said = String::from_utf8_lossy(&output.stderr);
    let report: Value = serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{error}; {said}"));
    let drill = report["drills"][0].clone();
    assert!(output.status.success() && drill["ok"] == true, "{:#}\n{said}", drill["violations"]);
    let faults = drill["faults"].as_array().unwrap().iter().map(|fault| fault["what"].as_str().unwrap().to_owned());
    let faults = faults.collect();
    (drill, faults)
}

#[cfg(feature = "kill-points")]
#[test]
#[ignore = "slow"]
fn replicas_that_die_between_any_two_steps_lose_nothing_and_double_nothing() {
    let (_, faults) = clean(&["kill-points", "--short", "--count", "60", "--replicas", "3", "--duration", "8"]);
    for point in KillPoint::ALL {
        let (_, place) = point.names();
        assert_eq!(faults.iter().filter(|fault| fault.contains(&format!(" dies {place}, "))).count(), 1, "{faults:#?}");
    }
}

#[cfg(not(feature = "kill-points"))]
#[test]
#[ignore = "slow"]
fn without_kill_points_their_drill_says_how_to_build_them() {
    let refused = drill(&["kill-points"]).output().unwrap();
    assert_eq!(refused.status.code(), Some(2));
    assert!(String::from_utf8_lossy(&refused.stderr).contains("cargo build --release --features kill-points"));
}

#[test]
#[ignore = "slow"]
fn callbacks_of_every_sort_change_nothing_while_submissions_and_rejudges_continue() {
    let (report, faults) = clean(&["callback-storm", "--short", "--count", "100", "--duration", "4"]);
    assert_eq!(report["generations"], 109, "three times three were judged anew: {faults:#?}");
}

#[test]
#[ignore = "slow"]
fn stores_that_answer_and_take_no_writes_cost_nothing_but_time() {
    let (_, faults) = clean(&["refusals", "--short", "--count", "60", "--duration", "6"]);
    for refusal in ["out of memory", "cannot write to its disk", "is read-only"] {
        assert!(faults.iter().any(|fault| fault.contains(refusal)), "{faults:#?}");
    }
}

#[test]
fn the_status_blames_nothing_for_an_upgrade() {
    let (_, faults) = clean(&["upgrade", "--short", "--count", "20", "--duration", "2"]);
    assert_eq!(faults, [1, 2].map(|replica| format!("upgrade of replica {replica} during a backup")));
}

/// A drill in the middle of its work, with everything that it has started.
struct Running {
    drill: Child,
    children: Vec<u32>,
}

impl Running {
    fn start() -> Running {
        let mut command =
            drill(&["rolling-restart", "--short", "--replicas", "2", "--count", "1200", "--duration", "600"]);
        let mut drill = command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
        let mut lines = BufReader::new(drill.stderr.take().unwrap()).lines().map_while(Result::ok);
        assert!(lines.any(|line| line.contains(" submitted, ")), "it begins");
        // What it still says must not fill the pipe.
        thread::spawn(move || lines.for_each(drop));
        let children = children_of(drill.id());
        assert!(children.len() >= 3, "PostgreSQL, Redis, and a replica at least: {children:?}");
        Running { drill, children }
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        self.drill.kill().ok();
        self.drill.wait().ok();
    }
}

#[test]
#[ignore = "slow"]
fn a_killed_drill_leaves_no_process_running() {
    let mut running = Running::start();
    running.drill.kill().unwrap();
    running.drill.wait().unwrap();
    eventually("everything ends", || !running.children.iter().any(|child| runs(*child)));
}

#[test]
#[ignore = "slow"]
fn an_interrupted_drill_ends_at_once_and_leaves_no_process_running() {
    let mut running = Running::start();
    let id = rustix::process::Pid::from_child(&running.drill);
    rustix::process::kill_process(id, rustix::process::Signal::INT).unwrap();
    assert_eq!(running.drill.wait().unwrap().code(), Some(130));
    eventually("everything ends", || !running.children.iter().any(|child| runs(*child)));
}

/// A relay on which three submissions were judged, and what a drill would know of it.
async fn judged(relay: &TestApp<ByHand>, began: SystemTime) -> Observations {
    let mut answered = HashMap::new();
    for (number, source) in ["accepted", "accepted", "wrong_answer"].into_iter().enumerate() {
        let id = relay.send(&format!("// verdict: {source}")).await;
        answered.insert(id.0.to_string(), format!("key-{number}"));
    }
    relay.run_until_settled().await;
    relay.fake().wait_until(Duration::from_secs(60), |journal| journal.is_quiet()).await.unwrap();
    let jobs = Some(relay.fake().with_journal(jobs_of));
    let consumers_go_after = Duration::from_secs(3600);
    Observations { answered, jobs, running_since: vec![began], consumers_go_after, events_may_be_lost: false }
}

async fn found(relay: &TestApp<ByHand>, evidence: &Observations) -> Findings {
    let stores = &relay.database.stores;
    let prefix = &relay.engine().config.redis_prefix;
    examine(&Database::new(&stores.database_url), (&stores.redis_url, prefix), evidence, CONNECTIONS_MAX).await.unwrap()
}

/// The violations hold this sentence, and there were none before.
async fn expect(relay: &TestApp<ByHand>, evidence: &Observations, sentence: &str) -> Findings {
    let findings = found(relay, evidence).await;
    let is_found = findings.violations.iter().any(|violation| violation.contains(sentence));
    assert!(is_found, "{sentence}\n{:#?}", findings.violations);
    findings
}

#[actix::test]
async fn the_oracle_finds_a_doubled_effect_a_wrong_verdict_and_a_lost_row() {
    let began = SystemTime::now();
    let relay = &TestApp::builder().by_hand().await;
    let evidence = judged(relay, began).await;
    let clean = found(relay, &evidence).await;
    assert_eq!(clean.violations, Vec::<String>::new());
    assert_eq!((clean.submissions, clean.judged, clean.lost, clean.doubled), (3, 3, 0, 0));
    assert!(clean.last_verdict.is_some_and(|instant| instant >= began));

    relay.database.execute("update problem_stats set submits = submits + 1").await;
    assert_eq!(expect(relay, &evidence, "3 standing verdicts, but problems count 4").await.doubled, 1);
    relay.database.execute("update problem_stats set submits = submits - 1").await;

    let verdict = |from: &str, to: &str| {
        format!("update submissions set verdict = '{to}', counted_verdict = '{to}' where verdict = '{from}'")
    };
    relay.database.execute(&verdict("wrong_answer", "runtime_error")).await;
    expect(relay, &evidence, "stands as runtime_error, the judge said [Some(\"wrong_answer\")]").await;
    expect(relay, &evidence, "stands as runtime_error, its source asks for wrong_answer").await;
    relay.database.execute(&verdict("runtime_error", "wrong_answer")).await;
    assert_eq!(found(relay, &evidence).await.violations, Vec::<String>::new());

    relay.database.execute("delete from submissions where verdict = 'wrong_answer'").await;
    assert_eq!(expect(relay, &evidence, "was answered 202 and is not there").await.lost, 1);
    expect(relay, &evidence, "the judge has a job of submission").await;
}

#[actix::test]
async fn the_oracle_finds_what_only_streams_connections_and_the_controller_show() {
    let began = SystemTime::now();
    let relay = &TestApp::builder().by_hand().await;
    let evidence = judged(relay, began).await;
    assert_eq!(found(relay, &evidence).await.violations, Vec::<String>::new());

    let without_jobs = Observations { jobs: Some(Vec::new()), ..evidence.clone() };
    expect(relay, &without_jobs, "never reached the judge and has no dead letter").await;

    let from_now = SystemTime::now() + Duration::from_secs(60);
    let reborn = Observations { running_since: vec![from_now], ..evidence.clone() };
    expect(relay, &reborn, "of judge-relay engine is a dead process's").await;

    let untold = Observations { answered: HashMap::new(), ..evidence.clone() };
    expect(relay, &untold, "is there, and no 202 named it").await;

    let events = format!("{}:events", relay.engine().config.redis_prefix);
    let mut redis = relay.raw_redis().await;
    let results = events.replace(":events", ":results");
    let consumer = ["CREATECONSUMER", &results, "judge-relay", "somebody"];
    let _: u64 = redis::cmd("XGROUP").arg(&consumer).query_async(&mut redis).await.unwrap();
    let strict = Observations { consumers_go_after: Duration::ZERO, ..evidence.clone() };
    tokio::time::sleep(Duration::from_millis(2)).await;
    expect(relay, &strict, "keeps the dead consumer somebody").await;
    let _: () = redis::cmd("XTRIM").arg(&events).arg("MAXLEN").arg(2).query_async(&mut redis).await.unwrap();
    expect(relay, &evidence, "was published and is not in the events stream").await;
    let forgetful = Observations { events_may_be_lost: true, ..evidence.clone() };
    let findings = found(relay, &forgetful).await;
    assert_eq!((findings.violations, findings.events_gone), (Vec::new(), 1));

    for (event, sequence) in [("later", "7"), ("earlier", "6")] {
        let mut entry = redis::cmd("XADD");
        entry.arg(&events).arg("*").arg("event_id").arg(event).arg("submission_id").arg("one");
        let _: String = entry.arg("sequence").arg(sequence).query_async(&mut redis).await.unwrap();
    }
    expect(relay, &forgetful, "event 6 of submission one entered the events stream after event 7").await;
}
