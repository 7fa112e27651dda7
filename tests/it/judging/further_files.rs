//! Submissions and runs of several files, from the API and the command line to a real judger.

use std::fs;

use judge_relay_lab::variables::ADMIN_TOKEN;
use serde_json::{Value, json};

use crate::harness::app::{Processes, TestApp};
use crate::harness::cases::run_cases;
use crate::harness::course::{course_site, upload_echo};
use crate::harness::database::until;

const MAIN: &str = "from lib import util\nutil.echo()";
const UTIL: &str = "def echo():\n    print(*[input()] * 2)  # marzipan";

fn program(files: Value) -> Value {
    json!({
        "problem_id": "echo", "user_id": "ann", "language": "python",
        "source": MAIN, "source_path": "main.py", "files": files,
    })
}

async fn submit(site: &TestApp<Processes>, key: &str, body: &Value) -> String {
    let response = site.post("/v1/submissions", ADMIN_TOKEN, key, body).await;
    assert_eq!(response.status, 202, "{response:?}");
    response.json()["id"].as_str().unwrap().to_owned()
}

async fn until_judged(site: &TestApp<Processes>, id: &str, expected: &str) {
    let query = format!("select verdict_generation, verdict from submissions where id = '{id}'");
    until(&site.database.client, &query, expected).await;
}

#[actix::test]
async fn several_files_are_one_program() {
    let site = course_site("python").await;
    run_cases(&site, &[&the_files_stay_with_the_submission, &bad_files_are_refused, &the_commands_take_paths]).await;
}

async fn the_files_stay_with_the_submission(site: &TestApp<Processes>) {
    let body = program(json!({"lib/util.py": UTIL}));
    let id = submit(site, "first", &body).await;
    until_judged(site, &id, "1 accepted").await;
    assert_eq!(submit(site, "first", &body).await, id);
    let changed = program(json!({"lib/util.py": "", "lib/new.py": "nougat"}));
    assert_eq!(site.post("/v1/submissions", ADMIN_TOKEN, "first", &changed).await.status, 409);

    upload_echo(&site.database, json!({"policy": "all", "time_limit_ms": 9000})).await;
    let rejudge = site.post(&format!("/v1/admin/submissions/{id}:rejudge"), ADMIN_TOKEN, "again", &json!({})).await;
    assert!(rejudge.status < 300, "{rejudge:?}");
    until_judged(site, &id, "2 accepted").await;

    let page = format!("/dashboard/submissions/{id}");
    let text = site.visit(&page, "operator").await.text;
    assert!(text.contains("<code>lib/util.py</code>") && text.contains("marzipan"), "{text}");
    assert!(!site.visit(&page, "viewer").await.text.contains("marzipan"));
    assert_eq!(site.get(&format!("/v1/admin/submissions/{id}/source"), "operator").await.text, MAIN);

    let next = submit(site, "second", &changed).await;
    let text = site.visit(&format!("/dashboard/submissions/{next}?view=diff"), "operator").await.text;
    assert!(text.contains("marzipan") && text.contains("nougat") && !text.contains("<code>main.py"), "{text}");

    // Without files, the path is no content either.
    let alone = json!({"problem_id": "echo", "user_id": "ann", "language": "python", "source": MAIN});
    assert_eq!(submit(site, "alone", &alone).await, submit(site, "alone", &program(json!({}))).await);
}

async fn bad_files_are_refused(site: &TestApp<Processes>) {
    let many = Value::from_iter((0..100).map(|number| (number.to_string(), "")));
    for (field, value, path, rule) in [
        ("language", json!("rust"), "$.language", ""),
        ("source_path", json!("-a.py"), "$.source_path", "like an option"),
        ("files", json!({"conftest.py": ""}), "$.files", "conftest.py"),
        ("files", json!({"a": "x".repeat((256 << 10) + 1 - MAIN.len())}), "$.files", "256 KiB"),
        ("files", many, "$.files", "100 files"),
        ("files", json!(["a.py"]), "$.files", "must be an object"),
        ("files", json!({"a": 1}), "$.files.a", "must be a string"),
    ] {
        let mut body = program(json!({"lib/util.py": UTIL}));
        body[field] = value;
        for route in ["/v1/submissions", "/v1/runs"] {
            let response = site.post(route, ADMIN_TOKEN, "refused", &body).await;
            assert_eq!((response.status, &response.json()["problems"][0]["path"]), (422, &json!(path)), "{route}");
            assert!(response.text.contains(rule), "{response:?}");
        }
    }
}

async fn the_commands_take_paths(site: &TestApp<Processes>) {
    let folder = tempfile::tempdir().unwrap();
    fs::create_dir_all(folder.path().join("task/lib")).unwrap();
    fs::write(folder.path().join("task/Übung 1.py"), MAIN).unwrap();
    fs::write(folder.path().join("task/lib/util.py"), UTIL).unwrap();
    let files = ["task/Übung 1.py", "./task/lib/../lib/util.py", "task/Übung 1.py", "--problem", "echo"];
    for command in [&["submissions", "submit", "--user", "bob", "--wait"][..], &["run"]] {
        let output = site.command(command).args(files).current_dir(&folder).output().unwrap();
        assert!(String::from_utf8_lossy(&output.stdout).contains("verdict: accepted"), "{output:?}");
    }
}

#[actix::test]
async fn heng_controller_never_gets_a_part() {
    let site = TestApp::builder().serve().await;
    until(&site.database.client, "select not is_judger from controller_state", "t").await;
    upload_echo(&site.database, json!({})).await;
    let body = program(json!({"lib/util.py": UTIL}));
    let id = submit(&site, "parked", &body).await;
    until(&site.database.client, &format!("select state from submissions where id = '{id}'"), "parked").await;
    let letters = site.get("/v1/admin/dead-letters", ADMIN_TOKEN).await;
    assert!(letters.text.contains("has several files"), "{letters:?}");
    let run = site.post("/v1/runs", ADMIN_TOKEN, "run", &body).await;
    assert!(run.status == 409 && run.text.contains("only one file"), "{run:?}");
}
