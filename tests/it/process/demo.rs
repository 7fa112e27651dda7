//! The demo as people run it: the built program, from start to exit code, and what is left when it is ended.

use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};
use std::{fs, thread};

use serde_json::{Value, json};

use crate::harness::command::run_on;
use crate::harness::database::{connect, rows, until};
use crate::harness::wait::{Wait, eventually};

fn demo(arguments: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_judge-relay"));
    command.arg("demo").args(arguments).stdin(Stdio::null());
    command
}

/// Whether the process exists and is not just a zombie that its parent has not collected.
pub fn runs(process: u32) -> bool {
    let status = fs::read_to_string(format!("/proc/{process}/stat")).unwrap_or_default();
    status.rsplit_once(") ").is_some_and(|(_, rest)| !rest.starts_with(['Z', 'X']))
}

/// The processes that a process has started, from any of its threads.
pub fn children_of(process: u32) -> Vec<u32> {
    let threads = fs::read_dir(format!("/proc/{process}/task")).into_iter().flatten().flatten();
    let lists = threads.map(|thread| fs::read_to_string(thread.path().join("children")).unwrap_or_default());
    lists.flat_map(|list| list.split_whitespace().map(|id| id.parse().unwrap()).collect::<Vec<u32>>()).collect()
}

/// A demo in the middle of its work, with its servers; all end with a failed test.
struct Running {
    demo: Child,
    servers: Vec<u32>,
}

impl Running {
    fn start() -> Running {
        let mut command = demo(&["--count", "60", "--serve", "--json"]);
        let mut demo = command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
        let mut lines = BufReader::new(demo.stderr.take().unwrap()).lines().map_while(Result::ok);
        // Its first line comes when everything runs.
        assert!(lines.any(|line| line.starts_with("submitting")), "the demo begins");
        // What it still says must not fill the pipe.
        thread::spawn(move || lines.for_each(drop));
        let servers: Vec<u32> = children_of(demo.id());
        assert_eq!(servers.len(), 3, "PostgreSQL, Redis and the service");
        assert!(servers.iter().all(|server| runs(*server)));
        Running { demo, servers }
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        self.demo.kill().ok();
        self.demo.wait().ok();
    }
}

#[test]
#[ignore = "slow"]
fn the_demo_counts_everything_and_every_count_agrees() {
    let output = demo(&["--count", "60", "--hopeless", "--json"]).output().unwrap();
    let said = String::from_utf8_lossy(&output.stderr);
    let report: Value = serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{error}; {said}"));
    assert!(output.status.success(), "{:#}", report["problems"]);
    assert_eq!(report["ok"], true);

    let checks = report["checks"].as_array().unwrap();
    assert!(checks.len() >= 20 && checks.iter().all(|check| check["holds"] == true), "{checks:#?}");
    let tables = &report["tables"];
    assert_eq!(tables["submitted"], 60);
    assert_eq!(tables["parked"], 1, "the judge fails every time for one of them");
    assert_eq!(tables["judged"], 59);
    assert_eq!(
        [&tables["judged_events"], &tables["problem_submits"], &tables["user_submits"]],
        [59; 3].map(Value::from).each_ref()
    );
    // The trouble that the demo is about has to have happened.
    assert!(tables["system_errors"].as_i64().unwrap() >= 5, "{tables:#}");
    assert_eq!([&report["client"]["replays"], &report["client"]["refused"]], [3, 1].map(Value::from).each_ref());
    assert_eq!(report["controller"]["counters"]["answers"]["429"], 3);
    assert!(said.contains("60 submitted, 59 judged, 1 parked"), "progress in plain lines: {said}");
}

#[test]
#[ignore = "slow"]
fn with_a_judge_a_real_program_gets_each_verdict() {
    let output = demo(&["--judge", "local", "--json"]).output().unwrap();
    let said = String::from_utf8_lossy(&output.stderr);
    let report: Value = serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{error}; {said}"));
    assert!(output.status.success() && report["ok"] == true, "{report:#}");
    let programs = report["programs"].as_array().unwrap();
    let of = |verdict: &str| programs.iter().find(|program| program["verdict"] == verdict).unwrap();
    assert!(of("time_limit_exceeded")["time_ms"].as_u64() > Some(0), "{report:#}");
    assert!(of("memory_limit_exceeded")["memory_bytes"].as_u64() >= Some(64 << 20), "{report:#}");

    let crashed: Vec<&Value> = report["crashes"].as_array().unwrap().iter().map(|crash| &crash["what"]).collect();
    let core = ["the service", "OutboxPoller", "StreamPublisher", "PelReaper", "CallbackVerifier", "ResultApplier"];
    assert_eq!(crashed, core);
    let submissions = report["count"]["submissions"].as_u64().unwrap();
    assert!(submissions > programs.len() as u64, "programs are submitted during the crashes: {report:#}");
    assert_eq!(
        report["count"],
        json!({ "submissions": submissions, "verdicts": submissions, "lost": 0, "doubled": 0 })
    );
}

#[actix::test]
#[ignore = "slow"]
async fn a_service_that_visitors_end_comes_back() {
    let mut demo = demo(&["--count", "1", "--serve"]).stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(demo.stderr.take().unwrap()).lines().map_while(Result::ok);
    let _running = Running { demo, servers: Vec::new() };
    let url = lines.find_map(|line| Some(line.strip_prefix("export DATABASE_URL=")?.to_owned())).unwrap();
    let database = connect(&url).await;
    let reporting = "select count(*) from instance_actors where jsonb_array_length(actors) > 0";
    until(&database, reporting, "1").await;
    let first = rows(&database, "select instance_id from instance_actors").await.remove(0);
    let successors = format!("{reporting} and instance_id <> '{first}'");
    // A panic that is ordered while the actor waits for its restart is dropped, so it may take more than six.
    let wait = Wait::new();
    while rows(&database, &successors).await == ["0"] {
        wait.pause("no new process has started").await;
        run_on(&url, &["actors", "crash", "ResultApplier", "--how", "panic", "--instance", &first]);
    }
    assert!(lines.any(|line| line.contains("the service ended by itself: exit status: 70")));
}

#[test]
#[ignore = "slow"]
fn the_demo_keeps_to_the_enabled_languages() {
    for (languages, expected) in [("plaintext, PY3", "Every program got"), ("plaintext", "Nothing was judged")] {
        let output =
            demo(&["--judge", "local", "--no-crashes"]).env("JUDGER_ONLY_LANGUAGES", languages).output().unwrap();
        assert!(output.status.success() && String::from_utf8_lossy(&output.stdout).contains(expected), "{output:?}");
    }
}

#[test]
#[ignore = "slow"]
fn without_isolation_the_demo_says_so() {
    let output = demo(&["--judge", "local", "--no-crashes"]).env("JUDGER_ISOLATION", "none").output().unwrap();
    let log = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{output:?}");
    assert!(log.contains("resource limits only") && log.contains("http://127.0.0.1:"), "{log}");
}

#[test]
#[ignore = "slow"]
fn a_judge_that_cannot_be_used_is_named_with_the_cause() {
    let failure = |command: &mut Command| {
        let output = command.output().unwrap();
        assert_eq!(output.status.code(), Some(1));
        String::from_utf8_lossy(&output.stderr).into_owned()
    };
    let empty = tempfile::tempdir().unwrap();
    let said = failure(demo(&["--judge", "local"]).env("PATH", empty.path()));
    assert!(said.contains("scripts/install") && said.contains("Without --judge"), "{said}");
    let said = failure(demo(&["--judge", "local"]).env("JUDGER_ONLY_LANGUAGES", "made-up"));
    assert!(said.contains("made-up is unknown to the judger"), "{said}");
    // It accepts connections and never answers.
    let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let address = silent.local_addr().unwrap();
    let said = failure(&mut demo(&["--judge", &format!("http://{address}")]));
    assert!(said.contains(&format!("sandbox {address} gets no jobs")), "{said}");
}

#[test]
#[ignore = "slow"]
fn a_killed_demo_leaves_no_server_running() {
    let mut running = Running::start();
    running.demo.kill().unwrap();
    running.demo.wait().unwrap();
    eventually("the servers end", || !running.servers.iter().any(|server| runs(*server)));
}

#[test]
#[ignore = "slow"]
fn an_interrupted_demo_ends_at_once_and_leaves_no_server_running() {
    let mut running = Running::start();
    let id = rustix::process::Pid::from_child(&running.demo);
    rustix::process::kill_process(id, rustix::process::Signal::INT).unwrap();
    let status = running.demo.wait().unwrap();
    assert!(status.code().is_some(), "it ends by itself: {status}");
    // It waits for them: nothing is left the moment that it has ended.
    assert!(!running.servers.iter().any(|server| runs(*server)));
}
