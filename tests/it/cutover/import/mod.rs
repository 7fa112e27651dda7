//! `submissions import`, run as an operator runs it.

mod files;
mod rejudges;
mod repeats;
mod replaced;
mod scores;
mod sources;
mod undo;

use judge_relay_store::delivery::submissions::NewSubmission;
use judge_relay_store::recovery::reconciliation;
use judge_relay_store::reports::statistics;
use serde_json::{Value, json};

use crate::harness::command::{json_of, run_on};
use crate::harness::database::TestDatabase;
use crate::harness::seed::new_submission;
use crate::harness::settled::violations;

const HEADER: &str = "id,user_id,problem_id,contest_id,verdict,submitted_at\n";

/// Imports a file and returns the report.
pub fn import_file(database_url: &str, content: &str, options: &[&str]) -> Value {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("old.txt");
    std::fs::write(&path, content).unwrap();
    let output =
        run_on(database_url, &[&["submissions", "import", "--json", path.to_str().unwrap()], options].concat());
    let report: Value = serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{output:?}"));
    let is_complete = report["refused"] == 0 && report["incomplete"] == 0;
    assert!(report["error"].is_null() && output.status.success() == is_complete, "{report}");
    report
}

fn import(database: &TestDatabase, rows: &str, options: &[&str]) -> Value {
    import_file(&database.stores.database_url, &format!("{HEADER}{rows}"), options)
}

/// The counts of a report that are not zero.
pub fn outcome(report: &Value) -> String {
    let names = ["imported", "updated", "unchanged", "live", "refused"].into_iter().filter(|name| report[name] != 0);
    names.map(|name| format!("{} {name}", report[name])).collect::<Vec<_>>().join(", ")
}

/// Each kind of warning in a report, with its number of rows.
fn warnings(report: &Value) -> Value {
    let kinds = report["warnings"].as_object().unwrap();
    kinds.iter().map(|(kind, affected)| (kind.clone(), affected["rows"].clone())).collect()
}

#[track_caller]
fn assert_refused(report: &Value, reason: &str) {
    assert!(report["refused_examples"].to_string().contains(reason), "{report}");
}

fn live(key: &str, user: &str) -> NewSubmission {
    NewSubmission { user_id: user.into(), problem_id: "p".into(), external_id: None, ..new_submission(key) }
}

/// Counters and first to solve equal a recount, and the reconciliation counts add up.
async fn assert_consistent(database: &TestDatabase) {
    database.publish_the_rest().await;
    assert_eq!(violations(&database.client).await, [""; 0]);
    let counts = reconciliation::read(&database.pool).await.unwrap();
    assert_eq!(counts.committed, counts.judged + counts.cancelled + counts.removed);
}

#[tokio::test]
async fn ids_above_32_bits_keep_their_order_and_differ_between_tenants() {
    let database = TestDatabase::fresh().await;
    let rows = "4312250563166208,bob,p,c,AC,2024-03-15T10:00:00Z\n4312250143735808,ann,p,c,AC,2024-03-15T10:00:00Z\n";
    judge_relay_store::delivery::submissions::submit(&database.pool, "other", &[live("key", "user")]).await.unwrap();
    for options in [&[][..], &["--tenant", "other"]] {
        assert_eq!(outcome(&import(&database, rows, options)), "2 imported");
    }
    assert_eq!(database.rows("select user_id from first_solves_now where scope_id = 'c'").await, ["ann", "ann"]);
}

#[tokio::test]
async fn an_unsorted_file_counts_and_sorts_by_its_original_times() {
    let database = TestDatabase::fresh().await;
    let rows = "11,cy,p,c,AC,2024-03-15T10:00:00Z\n3,bob,q,c,CE,2024-03-15T10:00:00.000001Z\n\
                10,bob,p,c,AC,2024-03-15T18:00:00+08:00\n9,ann,p,c,AC,2024-03-15T10:00:00Z\n100,ann,p,,AC,2024-03-15T10:00:00Z\n\
                x,ann,p,c,WA,2020-01-01T00:00:00Z\n1,cy,q,,System Error,2025-01-01T00:00:00Z\n";
    let mut dry = import(&database, rows, &["--dry-run"]);
    assert_eq!(database.row("select count(*), (select count(*) from operator_actions) from submissions").await, "0 0");
    let real = import(&database, rows, &[]);
    assert!(dry["run"].is_null() && real["run"].is_string(), "{dry} {real}");
    (dry["dry_run"], dry["run"]) = (false.into(), real["run"].clone());
    assert_eq!((&real, &*outcome(&dry)), (&dry, "7 imported"));
    assert_consistent(&database).await;
    assert_eq!(
        database.row("select string_agg(external_id, ' ' order by id) from submissions").await,
        "x 9 10 11 100 3 1"
    );
    assert_eq!(database.row("select user_id from first_solves_now where scope_id = 'c'").await, "ann");
    assert_eq!(
        database.rows("select problem_id, submits, accepts from problem_stats order by 1").await,
        ["p 5 4", "q 1 0"]
    );
    let (list, _) = json_of(&database, &["submissions", "list", "--json", "--to", "2021-01-01T00:00:00Z"]);
    let id: uuid::Uuid = list[0]["id"].as_str().unwrap().parse().unwrap();
    assert_eq!(id.get_timestamp().unwrap().to_unix(), (1_577_836_800, 0));
    let audit = database.rows("select action, details -> 'imported' from operator_actions order by id").await;
    assert_eq!(audit, ["submission.import_start ∅", "submission.import 7"]);
    crate::http::token_row(&database.pool, "token", "other", "client").await.unwrap();
    assert_eq!(outcome(&import(&database, rows, &["--tenant", "other"])), "7 imported");
}

#[tokio::test]
async fn an_import_creates_no_events_and_no_statistics() {
    let database = TestDatabase::fresh().await;
    database
        .execute("update journey_statistics_mark set counted_until = now() - interval '3 min', noted_until = now()")
        .await;
    let rows = "select format('%s,ann,p,c,AC,%s', n, now() - n * interval '2 min') from generate_series(1, 2) n";
    assert_eq!(outcome(&import(&database, &database.rows(rows).await.join("\n"), &[])), "2 imported");
    while statistics::count(&database.pool).await.unwrap() {}
    for table in ["outbox_events", "event_log_queue", "event_log", "journey_statistics", "balloons_now"] {
        assert_eq!(database.row(&format!("select count(*) from {table}")).await, "0", "{table}");
    }
}

#[tokio::test]
async fn an_imported_accept_prevents_a_later_balloon_and_keeps_an_earlier_one() {
    let database = TestDatabase::fresh().await;
    database.judged(live("a", "ann"), "Accepted").await;
    let before = database.rows("table balloons_now").await;
    import(&database, "1,ann,p,,AC,1700000000\n2,bob,p,,AC,1700000000\n3,cy,p,,WA,1700000000", &[]);
    assert_eq!(database.rows("table balloons_now").await, before);
    for user in ["bob", "cy"] {
        database.judged(live(user, user), "Accepted").await;
    }
    assert_eq!(database.rows("select user_id from balloons_now order by 1").await, ["ann", "cy"]);
    assert_consistent(&database).await;
}

#[tokio::test]
async fn optional_columns_are_stored_and_a_known_name_stays() {
    let database = TestDatabase::fresh().await;
    database.execute("select note_names('{tenant}', '{problem}', '{2}', '{New}')").await;
    let row = json!({
        "id": 1, "key": "k", "userId": 7, "problemId": 2, "scope": {"contest": 3, "course": 4}, "status": 2, "time": 5,
        "createdAt": "2024-03-15 18:00:00", "judgedAt": "2024-03-15 18:00:09", "time_ms": "15 ms", "memory_mb": 1.5,
        "user_name": "Li\0\nLei", "problem_name": "Old",
    });
    let options = ["--status-codes", "leverage", "--time-zone", "Asia/Shanghai"];
    assert_eq!(
        import_file(&database.stores.database_url, &row.to_string(), &options)["ignored_columns"],
        json!(["time"])
    );
    let stored = "select idempotency_key, contest_id, course_id, verdict, time_max_ms, memory_max_bytes,
                         judged_at at time zone 'UTC' from submissions";
    assert_eq!(database.row(stored).await, "k 3 4 time_limit_exceeded 15 1572864 2024-03-15 10:00:09");
    assert_eq!(database.rows("select name from display_names order by 1").await, ["Li Lei", "New"]);
    assert_consistent(&database).await;
}
