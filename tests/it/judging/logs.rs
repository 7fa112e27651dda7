//! The JSON logs of the service and of a real judger.

use std::fs;

use judge_relay_lab::judger::PrivateJudger;
use judge_relay_lab::variables::ADMIN_TOKEN;
use serde_json::{Value, json};

use crate::harness::app::TestApp;
use crate::harness::database::until;
use crate::harness::problems::upload_pairs;
use crate::harness::wait::until_contains;

/// The attempts that the lines about a submission name.
fn attempts_in(log: &str, submission: &Value) -> String {
    let lines = log.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
    lines.filter(|line| line["submission_id"] == *submission).map(|line| line["attempt_id"].to_string()).collect()
}

#[actix::test]
async fn both_logs_can_be_filtered_by_submission() {
    let logging = [("JUDGE_RELAY_LOG_FORMAT", "json"), ("RUST_LOG", "judge_relay=debug")];
    let logs = tempfile::tempdir().unwrap();
    let program = env!("CARGO_BIN_EXE_judge-relay").into();
    let options = ["--sandbox", "local", "--only-languages", "python"];
    let variables = logging.map(|(name, value)| (name.to_owned(), value.to_owned())).to_vec();
    let mut judger = PrivateJudger::start_with(program, &options, variables, Some(logs.path())).unwrap();
    judger.until_ready().await.unwrap();
    let service = TestApp::builder().variables(&logging).variable("HENG_BASE_URL", &judger.base_url()).serve().await;
    upload_pairs(&service.database.pool, "default", "p", &[("", "1\n")]).await;
    let body = json!({"problem_id": "p", "user_id": "u", "language": "python", "source": "print(1)"});
    let submission = service.post("/v1/submissions", ADMIN_TOKEN, "one", &body).await.json_with(202)["id"].take();

    until(&service.database.client, "select verdict from submissions", "accepted").await;
    let newest = "select replace(judge_id::text, '-', '') from judge_attempts order by finished_at desc limit 1";
    let attempt = service.database.row(newest).await;
    until_contains(&attempt, async || attempts_in(&service.log(), &submission)).await;
    let judger_log = fs::read_to_string(logs.path().join("judger.log")).unwrap();
    assert!(attempts_in(&judger_log, &submission).contains(&attempt), "{judger_log}");
}
