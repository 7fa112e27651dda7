//! A live submission replaces the imported one with its external ID, user and problem.

use judge_relay::actors::operator::rejudge_runner;
use judge_relay_protocol::SubmissionId;
use judge_relay_protocol::submission::Applied;
use judge_relay_store::delivery::submissions::NewSubmission;
use serde_json::{Value, json};

use super::{assert_consistent, import, import_file, live, outcome};
use crate::harness::app::TestApp;
use crate::harness::command::json_of;
use crate::harness::database::{TestDatabase, connect, rows, until};
use crate::harness::seed::{finish, request_text};

const COUNTED: &str = "select sum(submits), sum(accepts) from problem_stats_now";
const WAITING: &str =
    "select count(*) from pg_stat_activity where datname = current_database() and wait_event_type = 'Lock'";
const ACCEPTED_ROW: &str = "1,ann,p,,AC,1700000000";

/// A live submission with the external ID of [`ACCEPTED_ROW`].
fn resent(key: &str) -> NewSubmission {
    NewSubmission { external_id: Some("1".into()), ..live(key, "ann") }
}

/// Imports the submission of [`ACCEPTED_ROW`] with a request, so that it can be rejudged.
async fn import_with_request(database: &TestDatabase) -> SubmissionId {
    let request: Value = request_text(1).parse().unwrap();
    let row = json!({"id": 1, "user": "ann", "problem": "p", "verdict": "AC", "created_at": 1_700_000_000, "request": request});
    import_file(&database.stores.database_url, &row.to_string(), &[]);
    SubmissionId(database.row("select id from submissions").await.parse().unwrap())
}

#[tokio::test]
async fn the_imported_verdict_counts_until_there_is_a_live_one() {
    let database = TestDatabase::fresh().await;
    let report = import(&database, ACCEPTED_ROW, &[]);
    database.cancel(database.submit_all(&[resent("cancelled")]).await[0]).await;
    let attempt = database.accepted(database.submit_all(&[resent("first")]).await[0]).await;
    assert_eq!(outcome(&import(&database, ACCEPTED_ROW, &[])), "1 unchanged");
    assert_eq!(database.row(COUNTED).await, "1 1");

    database.apply(&[finish(&attempt, "WrongAnswer")]).await;
    assert_eq!(database.row(COUNTED).await, "1 0");
    let events = "select count(*) from outbox_events join imported_submissions on submission_id = aggregate_id";
    assert_eq!(database.row(events).await, "0");
    assert_eq!(outcome(&import(&database, "1,ann,p,,RE,1700000000", &["--update"])), "1 live");
    assert_consistent(&database).await;

    database.judged(resent("second"), "Accepted").await;
    assert_eq!(database.row(COUNTED).await, "2 1");
    let run = report["run"].as_str().unwrap();
    let undone = json_of(&database, &["submissions", "undo-import", "--json", "--confirm", run]).0;
    assert_eq!((&undone["removed"], &*database.row(COUNTED).await), (&json!(1), "2 1"));
    assert_consistent(&database).await;
}

#[tokio::test]
async fn a_disqualification_covers_an_import_and_lifting_it_restores_only_the_live_submission() {
    let database = TestDatabase::fresh().await;
    database
        .execute(&format!(
            "insert into disqualifications (id, tenant, user_id, contest_id, course_id, created_by)
         values (gen_random_uuid(), '{}', 'ann', '', '', 'bob')",
            crate::harness::seed::TENANT
        ))
        .await;
    import(&database, ACCEPTED_ROW, &[]);
    assert_eq!(database.row("select count(*) from problem_stats_now where submits > 0").await, "0");
    database.judged(resent("key"), "Accepted").await;
    assert_eq!(json_of(&database, &["reinstate", "--user", "ann", "--json"]).0["submissions"], 1);
    assert_eq!(database.row(COUNTED).await, "1 1");
    assert_consistent(&database).await;
}

#[tokio::test]
async fn an_exclusion_passes_to_the_live_submission() {
    let database = TestDatabase::fresh().await;
    import(&database, ACCEPTED_ROW, &[]);
    assert_eq!(json_of(&database, &["exclude", "1", "--reason", "copied", "--json"]).1, 0);
    database.judged(resent("key"), "Accepted").await;
    assert_eq!(database.rows("select exclusion_reason from submissions").await, ["copied", "copied"]);
    assert_eq!(database.row("select count(*) from problem_stats_now where submits > 0").await, "0");
    let events = "select event_type from outbox_events join submissions s on s.id = aggregate_id
                  where idempotency_key = 'key' and destination = 'events' order by aggregate_sequence";
    assert_eq!(database.rows(events).await, ["SubmissionJudged", "SubmissionCancelled"]);
    assert_consistent(&database).await;
}

#[tokio::test]
async fn another_user_or_problem_or_a_shadow_replaces_nothing() {
    let database = TestDatabase::fresh().await;
    import(&database, ACCEPTED_ROW, &[]);
    database.judged(NewSubmission { user_id: "bob".into(), ..resent("user") }, "WrongAnswer").await;
    database.judged(NewSubmission { problem_id: "q".into(), ..resent("problem") }, "WrongAnswer").await;
    crate::cutover::cutover(&database, "shadow");
    crate::cutover::judged_shadow(&database, &resent("shadow"), "WrongAnswer").await;
    assert_eq!(database.row(COUNTED).await, "3 1");
}

#[tokio::test]
async fn a_replacement_meets_the_old_deadline_and_earns_no_second_balloon() {
    let database = TestDatabase::fresh().await;
    import(&database, ACCEPTED_ROW, &[]);
    let id = database.judged(resent("key"), "Accepted").await.submission;
    let table = json_of(&database, &["results", "--json", "--deadline", "2024-01-01T00:00:00Z"]).0;
    assert_eq!(table["items"][0]["cells"]["p"]["submission_id"], json!(id.0), "{table}");
    assert_eq!(database.row("select count(*) from balloons_now").await, "0");
}

#[tokio::test]
async fn a_verdict_during_the_imports_transaction_counts_once() {
    let database = TestDatabase::fresh().await;
    let url = database.stores.database_url.clone();
    let blocker = connect(&url).await;
    rows(&blocker, "begin; lock table import_runs").await;
    let file = format!("{}{ACCEPTED_ROW}", super::HEADER);
    let importing = tokio::task::spawn_blocking(move || import_file(&url, &file, &[]));
    until(&database.client, WAITING, "1").await;
    database.judged(resent("key"), "WrongAnswer").await;
    rows(&blocker, "rollback").await;
    assert_eq!(outcome(&importing.await.unwrap()), "1 imported");
    assert_eq!(database.row(COUNTED).await, "1 0");
    assert_consistent(&database).await;
}

#[actix::test]
async fn a_replaced_submission_is_neither_included_nor_rejudged() {
    let relay = &TestApp::builder().by_hand().await;
    let database = &relay.database;
    let imported = import_with_request(database).await.to_string();
    database.judged(resent("key"), "WrongAnswer").await;
    for command in [&["include"][..], &["rejudge", "submission"]] {
        let (output, code) = json_of(database, &[command, &[&imported, "--json"]].concat());
        assert!(code == 1 && output.to_string().contains("counts instead"), "{output}");
    }
    assert_eq!(json_of(database, &["rejudge", "batch", "--problem", "p", "--json"]).1, 0);
    for _ in 0..2 {
        rejudge_runner::pass(relay.engine()).await.unwrap();
    }
    assert_eq!(database.rows("select state from rejudge_items order by submission_id").await, ["overtaken", "begun"]);
    assert_eq!(database.row(COUNTED).await, "1 0");
}

#[tokio::test]
async fn a_rejudge_that_is_running_ends_without_an_event() {
    let database = TestDatabase::fresh().await;
    let imported = import_with_request(&database).await;
    database.rejudge(imported).await;
    let rejudging = database.accepted(imported).await;
    database.judged(resent("key"), "WrongAnswer").await;
    assert_eq!(database.apply(&[finish(&rejudging, "Accepted")]).await, [Applied::Stale]);
    let events =
        format!("select count(*) from outbox_events where aggregate_id = '{imported}' and destination = 'events'");
    assert_eq!(database.row(&events).await, "0");
    assert_eq!(database.row(COUNTED).await, "1 0");
    assert_consistent(&database).await;
}
