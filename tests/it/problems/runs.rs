//! Runs: their output with the real judger, their limits, and how they fail and expire.

use futures_util::future::join_all;
use judge_relay_lab::variables::ADMIN_TOKEN;
use judge_relay_store::problems::deletion;
use judge_relay_store::upkeep::retention::{self, Keep};
use serde_json::{Value, json};

use crate::harness::app::{Processes, TestApp};
use crate::harness::cases::run_cases;
use crate::harness::course::{SECRET, course_site, judge_echo, upload_echo};
use crate::harness::database::{rows, until};
use crate::harness::problems::{upload_zip, zip_of};

/// The body of a run in Python, with these fields added or replaced.
fn python(source: &str, fields: Value) -> Value {
    let mut body = json!({"language": "python", "source": source});
    body.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    body
}

async fn run(site: &TestApp<Processes>, body: Value) -> Value {
    site.act("client", "/v1/runs?wait=60", &body).await.json_with(200)
}

fn path_of(run: &Value) -> String {
    format!("/v1/runs/{}", run["id"].as_str().unwrap())
}

/// Lets eleven minutes pass for all submissions, and sweeps.
async fn age(site: &TestApp<Processes>) {
    let older = "update submissions
                 set created_at = created_at - interval '11 minutes', updated_at = updated_at - interval '11 minutes'";
    rows(&site.database.client, older).await;
    let for_ever = Keep { history: 0, reports: 0, submissions: 0, actions: 0 };
    retention::sweep(&site.database.pool, &for_ever, 1_000).await.1.unwrap();
}

#[actix::test]
async fn one_request_returns_everything() {
    let site = course_site("python,c").await;
    let cases = json!([{"input": "0"}, {"input": "2"}, {"input": "3", "expected_output": "5"}]);
    let ended = run(&site, python("print(12 // int(input()))", json!({"cases": cases}))).await;
    assert_eq!([&ended["state"], &ended["verdict"]], ["finished", "runtime_error"], "{ended}");
    let [crashed, plain, wrong] = [0, 1, 2].map(|index| &ended["cases"][index]);
    assert_eq!(crashed["exit_code"], 1);
    assert!(crashed["error_output"]["text"].as_str().unwrap().contains("ZeroDivisionError"));
    assert_eq!([&plain["verdict"], &plain["output"]["text"]], ["accepted", "6\n"]);
    assert!(plain["memory_bytes"].as_u64() > Some(0) && plain["wall_time_ms"].as_u64() > Some(0), "{plain}");
    assert_eq!(wrong["difference"], json!({"line": 1, "expected": "5", "received": "4"}));
    assert_eq!(site.read(&path_of(&ended), "client").await, ended);

    let broken = run(&site, json!({"language": "c", "source": "int main() { return missing; }"})).await;
    assert!(broken["verdict"] == "compile_error" && broken["compile_message"].to_string().contains("missing"));
    let long = run(&site, python(r"import os; os.write(1, b'\0\xff'); print('x' * 99999)", json!({}))).await;
    let output = &long["cases"][0]["output"];
    let text = output["text"].as_str().unwrap();
    assert!(text.starts_with("\u{fffd}\u{fffd}x") && text.len() == 64 << 10 && output["truncated"] == true);

    for list in ["/v1/submissions", "/v1/events?judging=true"] {
        assert_eq!(site.read(list, "operator").await["items"], json!([]), "{list}");
    }
    assert_eq!(site.visit(&path_of(&ended).replace("runs", "submissions"), "operator").await.status, 404);
    let events = "select count(*) from outbox_events where destination = 'events' and superseded_at is null";
    assert_eq!(rows(&site.database.client, events).await, ["0"]);
}

/// Each case uploads the version of `echo` that it needs.
#[actix::test]
async fn runs_follow_their_problem() {
    let site = course_site("python").await;
    run_cases(
        &site,
        &[
            &line_ends_are_those_of_an_upload,
            &a_client_gets_only_public_cases,
            &a_validators_files_are_withheld,
            &a_problem_gives_samples_and_limits,
            &bad_runs_are_refused,
        ],
    )
    .await;
}

async fn line_ends_are_those_of_an_upload(site: &TestApp<Processes>) {
    upload_echo(&site.database, json!({"keep_bytes": true, "memory_limit_mib": 64})).await;
    for (mut fields, bytes) in
        [(json!({}), "2\n"), (json!({"keep_bytes": true}), "6\n"), (json!({"problem_id": "echo"}), "6\n")]
    {
        fields["cases"] = json!([{"input": "\u{feff}a\r\n"}]);
        let ended = run(site, python("print(len(open(0, 'rb').read()))", fields)).await;
        assert_eq!(ended["cases"][0]["output"]["text"], bytes);
    }
}

async fn a_client_gets_only_public_cases(site: &TestApp<Processes>) {
    upload_echo(&site.database, json!({"policy": "all"})).await;
    let chosen = |number| python("print(input())", json!({"problem_id": "echo", "case_numbers": [number]}));
    let problem = site.read("/v1/problems/echo", "client").await;
    assert_eq!(problem["cases"][0]["answer"]["text"], "hello hello\n");
    assert_eq!(problem["languages"], json!([{"name": "python", "time_limit_ms": problem["time_limit_ms"]}]));
    assert!(!problem.to_string().contains(SECRET));
    site.act("client", "/v1/runs", &chosen(2)).await.json_with(422);

    upload_echo(&site.database, json!({"open": true})).await;
    let input = format!("{SECRET}\n");
    assert_eq!(site.read("/v1/problems/echo?after=1", "client").await["cases"][0]["input"]["text"], input);
    assert_eq!(run(site, chosen(2)).await["cases"][0]["output"]["text"], input);
    for missing in [0, 3] {
        site.act("client", "/v1/runs", &chosen(missing)).await.json_with(422);
    }

    upload_echo(&site.database, json!({"languages": "cpp"})).await;
    assert_eq!(site.read("/v1/problems/echo", "client").await["languages"], json!([]));
}

async fn a_validators_files_are_withheld(site: &TestApp<Processes>) {
    let interactive = [("problem.yaml", "validation: custom interactive"), ("data/sample/1.in", SECRET)];
    let checked = [("problem.yaml", "validation: custom"), ("data/sample/1.in", ""), ("data/sample/1.out", "shown")];
    for (id, files, answer) in [("interactive", &interactive[..], ""), ("checked", &checked[..], "shown")] {
        let common = [("output_validator/v.py", "exit(43)"), ("data/sample/1.ans", SECRET)];
        let files = Vec::from_iter(files.iter().chain(&common).map(|(path, text)| (*path, text.to_string())));
        upload_zip(&site.database.pool, "default", id, &zip_of(&files), Default::default()).await.unwrap();

        let problem = site.read(&format!("/v1/problems/{id}"), "client").await;
        assert_eq!(problem["cases"][0]["answer"]["text"], answer);
        let ended = run(site, python("pass", json!({"problem_id": id}))).await;
        assert_eq!(ended["cases"][0]["expected"]["text"].as_str().unwrap_or_default(), answer, "{ended}");
        assert_eq!(ended["cases"][0]["verdict"], "wrong_answer", "{ended}");
        assert!(!format!("{problem}{ended}").contains(SECRET), "{problem}{ended}");
    }
}

async fn a_problem_gives_samples_and_limits(site: &TestApp<Processes>) {
    upload_echo(&site.database, json!({"memory_limit_mib": 64, "points": "100"})).await;
    let samples = run(site, python("print(*[input()] * 2)", json!({"problem_id": "echo"}))).await;
    assert_eq!([&samples["verdict"], &samples["cases"][0]["name"]], ["accepted", "sample1"], "{samples}");
    assert!(samples["cases"][1].is_null() && !samples.to_string().contains(SECRET), "{samples}");

    let own = json!({"problem_id": "echo", "cases": [{"input": "1"}, {"input": "128"}]});
    let ended = run(site, python("table = b'x' * (int(input()) << 20)", own)).await;
    assert_eq!([0, 1].map(|index| &ended["cases"][index]["verdict"]), ["accepted", "memory_limit_exceeded"]);
}

async fn bad_runs_are_refused(site: &TestApp<Processes>) {
    upload_echo(&site.database, json!({"samples": "none"})).await;
    let began = site.database.row("select now()").await;
    let half = "x".repeat((128 << 10) + 1);
    for (path, fields) in [
        ("$.language", json!({"language": "cobol"})),
        ("$.source", json!({"source": half.repeat(2)})),
        ("$.options", json!({"options": []})),
        ("$.cases", json!({"cases": []})),
        ("$.cases", json!({"cases": vec![json!({"input": ""}); 11]})),
        ("$.cases", json!({"cases": [{"input": half, "expected_output": half}]})),
        ("$.cases[1].input", json!({"cases": [{"input": ""}, {"input": 1}]})),
        ("$.time_limit_ms", json!({"time_limit_ms": 10_001})),
        ("$.memory_limit_mib", json!({"memory_limit_mib": -1})),
        ("$.problem_id", json!({"problem_id": "unknown"})),
        ("$.problem_id", json!({"problem_id": "echo"})),
        ("$.user_id", json!({"user_id": ""})),
        ("$.stdin", json!({"stdin": ""})),
    ] {
        assert_eq!(
            site.act("client", "/v1/runs", &python("", fields)).await.json_with(422)["problems"][0]["path"],
            path
        );
    }
    site.act("client", "/v1/runs?wait=true", &python("", json!({}))).await.json_with(422);
    let stored = format!("select count(*) from submissions where created_at >= '{began}'");
    assert_eq!(site.database.row(&stored).await, "0");
}

#[actix::test]
async fn heng_controller_refuses_runs() {
    let service = TestApp::builder().log("info").serve().await;
    until(&service.database.client, "select is_judger from controller_state", "f").await;
    let body = python("", json!({})).to_string();
    let answer = service.send("POST", "/v1/runs", ADMIN_TOKEN, &[], &body).await;
    assert!(answer.status == 409 && answer.text.contains("heng-controller"), "{answer:?}");
}

#[actix::test]
async fn a_run_fails_instead_of_parking() {
    let site = course_site("python").await;
    site.print(&["lanes", "pause", "run"]);
    let path = path_of(&site.act("client", "/v1/runs?wait=1", &python("", json!({}))).await.json_with(202));
    // As if the judger had lost the language meanwhile.
    rows(&site.database.client, "update judge_requests set body = replace(body, 'python', 'cobol')").await;
    site.print(&["lanes", "resume", "run"]);
    let failed = site.read(&format!("{path}?wait=60"), "client").await;
    assert!(failed["state"] == "failed" && failed["failure"]["reason"].is_string(), "{failed}");
    assert!(failed["failure"]["detail"].is_null());
    assert!(site.read(&path, "operator").await["failure"]["detail"].to_string().contains("cobol"));
    let left = "select state, (select count(*) from dead_letters where resolved_at is null) from submissions";
    assert_eq!(rows(&site.database.client, left).await, ["cancelled 0"]);
    age(&site).await;
    assert_eq!(rows(&site.database.client, "select count(*) from dead_letters").await, ["0"]);
}

#[actix::test]
#[ignore = "slow"]
async fn waiting_runs_are_bounded_and_expire() {
    let site = course_site("python").await;
    rows(&site.database.client, "insert into archive_switch default values").await;
    let body = python("", json!({}));
    let submission = judge_echo(&site, "").await;
    let finished = path_of(&run(&site, body.clone()).await);
    site.print(&["lanes", "pause", "run"]);
    let waiting = path_of(&site.act("client", "/v1/runs", &body).await.json_with(202));
    for _ in 0..33 {
        join_all([(); 3].map(async |()| site.act("client", "/v1/runs", &body).await.json_with(202))).await;
    }
    assert_eq!(site.act("client", "/v1/runs", &body).await.json_with(429)["retry_after"], 2);

    age(&site).await;
    assert_eq!(site.visit(&finished, "client").await.status, 404);
    assert_eq!(site.read(&waiting, "client").await["failure"]["cause"], "expired");
    age(&site).await;
    let left = "select id from submissions union select submission_id from results
                union select aggregate_id from outbox_events";
    assert_eq!(rows(&site.database.client, left).await, [submission]);
    let status = String::from_utf8(site.command(&["status"]).output().unwrap().stdout).unwrap();
    assert!(status.contains("1 committed = 1 judged") && status.contains("+ 0 removed\nruns: 101 started"), "{status}");
    let status = site.command(&["status", "--json"]).output().unwrap().stdout;
    let status: Value = serde_json::from_slice(&status).unwrap();
    assert_eq!(status["submissions"]["committed"], 102);
    assert_eq!(status["runs"]["committed"], 101);
    let traces = "select removed, (select count(*) from archive_queue) from sweeps where kind = 'submissions'";
    assert_eq!(rows(&site.database.client, traces).await, ["101 0"]);
}

#[actix::test]
async fn a_cancel_makes_room_for_its_user() {
    let site = course_site("python").await;
    let cancel =
        async |run: &Value| site.act("client", &format!("{}:cancel", path_of(run)), &json!({})).await.json_with(200);
    let finished = run(&site, python("", json!({}))).await;
    assert_eq!(cancel(&finished).await, finished);

    site.print(&["lanes", "pause", "run"]);
    let click = async |user, status| {
        site.act("client", "/v1/runs", &python("", json!({"user_id": user}))).await.json_with(status)
    };
    let clicks = join_all([(); 5].map(|()| click("bob", 202))).await;
    click("bob", 429).await;
    click("ann", 202).await;
    let cancelled = cancel(&clicks[0]).await;
    assert_eq!([&cancelled["state"], &cancelled["failure"]["cause"]], ["failed", "cancelled"]);
    assert_eq!(cancel(&clicks[0]).await, cancelled);
    click("bob", 202).await;
}

#[actix::test]
async fn deleting_a_problem_ends_its_runs() {
    let site = course_site("python").await;
    upload_echo(&site.database, json!({})).await;
    site.print(&["lanes", "pause", "run"]);
    let of_problem = site.act("client", "/v1/runs", &python("", json!({"problem_id": "echo"}))).await.json_with(202);
    let other = site.act("client", "/v1/runs", &python("", json!({}))).await.json_with(202);
    deletion::delete(&site.database.pool, "default", "echo", "test").await.unwrap();
    assert_eq!(site.read(&path_of(&of_problem), "client").await["failure"]["cause"], "problem_deleted");
    assert_eq!(site.read(&path_of(&other), "client").await["state"], "pending");
}
