//! No submission counts twice: repeated, changed, live and expired rows, and imports that overlap or are killed.

use std::process::{Child, Command, Stdio};

use judge_relay_store::delivery::submissions::{self, NewSubmission, Submitted};
use judge_relay_store::upkeep::retention::{self, Keep};
use serde_json::{Value, json};
use tempfile::NamedTempFile;

use super::{HEADER, assert_consistent, assert_refused, import, live, outcome};
use crate::harness::command::run;
use crate::harness::database::{TestDatabase, connect, until};
use crate::harness::seed::TENANT;

const COUNTED: &str = "select sum(submits), sum(accepts) from problem_stats_now";
const WAITING: &str =
    "select count(*) from pg_stat_activity where datname = current_database() and wait_event_type = 'Lock'";

fn many(count: usize) -> String {
    (0..count).map(|n| format!("{n},u{},p{},,{},{}\n", n % 7, n % 3, ["AC", "WA"][n % 2], 1_700_000_000 - n)).collect()
}

#[tokio::test]
async fn a_dry_run_and_an_import_agree_on_repeated_rows_within_and_across_batches() {
    let database = TestDatabase::fresh().await;
    let changed = "0,u0,p0,,WA,1700000000\n";
    let rows = [&*many(1), changed, &many(1_000), &many(1), changed].concat();
    for options in [&["--dry-run"][..], &[]] {
        assert_eq!(outcome(&import(&database, &rows, options)), "1000 imported, 2 unchanged, 2 refused");
    }
    assert_eq!(outcome(&import(&database, &rows, &["--update"])), "1002 unchanged, 2 refused");
    assert_eq!(database.row(COUNTED).await, "1000 500");
}

#[tokio::test]
async fn a_changed_verdict_needs_update_and_moves_the_counters() {
    let database = TestDatabase::fresh().await;
    let row = |verdict| format!("1,ann,p,c,{verdict},1700000000");
    import(&database, &row("WA"), &[]);
    assert_refused(&import(&database, &row("AC"), &[]), "--update");
    assert_refused(&import(&database, "1,ann,p,c,WA,1700003600", &["--update"]), "--time-zone");
    for (verdict, counted) in [("AC", "1 1"), ("CE", "1 0"), ("SE", "0 0"), ("AC", "1 1")] {
        assert_eq!(outcome(&import(&database, &row(verdict), &["--update"])), "1 updated");
        assert_eq!(database.row(COUNTED).await, counted);
        assert_consistent(&database).await;
    }
    assert!(run(&database, &["exclude", &database.row("select id from submissions").await]).status.success());
    assert_eq!(outcome(&import(&database, &row("AC"), &[])), "1 unchanged");
    assert_refused(&import(&database, &row("WA"), &["--update"]), "excluded");
    assert_eq!(database.row(COUNTED).await, "0 0");
    assert_consistent(&database).await;
    assert_eq!(database.row("select count(*) from balloons_now").await, "0");
}

#[tokio::test]
async fn a_live_submission_is_never_changed_and_a_cancelled_one_gets_its_old_verdict_beside_it() {
    let database = TestDatabase::fresh().await;
    for item in
        [live("1", "ann"), NewSubmission { external_id: Some("2".into()), ..live("k", "ann") }, live("3", "bob")]
    {
        database.judged(item, "WrongAnswer").await;
    }
    database.cancel(database.submit_all(&[live("4", "ann")]).await[0]).await;
    let live_rows = "select * from submissions where last_sequence > 0 order by id";
    let before = database.rows(live_rows).await;
    let rows: String = (1..=5).map(|id| format!("{id},ann,p,,AC,1700000000\n")).collect();
    for expected in ["2 imported, 2 live, 1 refused", "2 unchanged, 2 live, 1 refused"] {
        let report = import(&database, &rows, &["--update"]);
        assert_eq!(outcome(&report), expected);
        assert_refused(&report, "belongs to a different submission");
    }
    let resent = submissions::submit(&database.pool, TENANT, &[live("5", "ann")]).await.unwrap();
    assert!(matches!(resent[..], [Submitted::KeyTaken(_)]), "{resent:?}");
    assert_eq!((database.rows(live_rows).await, &*database.row(COUNTED).await), (before, "5 2"));
    assert_consistent(&database).await;
}

#[tokio::test]
async fn retention_deletes_what_the_dry_run_names_and_nothing_counts_again() {
    let database = TestDatabase::fresh().await;
    let keep = Keep { history: 0, reports: 0, submissions: 30, actions: 0 };
    database.judged(live("3", "cy"), "WrongAnswer").await;
    database.publish_the_rest().await;
    let aged = "update submissions set created_at = to_timestamp(1720003600), updated_at = to_timestamp(1720003600);
                update submissions set backdated_to = to_timestamp(1720000002);
                update outbox_events set published_at = to_timestamp(1720000003)";
    database.execute(aged).await;
    retention::sweep(&database.pool, &keep, 100).await.1.unwrap();
    let recently = database.row("select now() - interval '29 days'").await;
    let rows = format!("1,ann,p,,AC,1700000000\n2,bob,p,,AC,{recently}\n3,cy,p,,WA,1720000000");
    let dry = import(&database, &rows, &["--dry-run"]);
    assert_eq!((&dry["retention"]["deleted_at_once"], &dry["retention"]["examples"]), (&json!(1), &json!(["1"])));
    assert_refused(&dry, "--never-live");
    for expected in ["2 imported, 1 refused", "2 unchanged, 1 refused"] {
        assert_eq!(outcome(&import(&database, &rows, &[])), expected);
        retention::sweep(&database.pool, &keep, 100).await.1.unwrap();
        assert_eq!(database.rows("select external_id from submissions").await, ["2"]);
        assert_eq!(database.row(COUNTED).await, "3 2");
    }
    assert_eq!(database.row("select user_id from first_solves_now").await, "ann");
    assert_eq!(outcome(&import(&database, "4,cy,p,,WA,1710000000", &[])), "1 imported");
    assert_eq!(outcome(&import(&database, "5,cy,p,,WA,1720000000", &["--never-live"])), "1 imported");
    assert_consistent(&database).await;
}

#[tokio::test]
async fn a_key_prefix_matches_the_keys_of_the_back_end() {
    let database = TestDatabase::fresh().await;
    assert_eq!(import(&database, &many(1), &[])["live_without_external_id"], false);
    database.judged(live("s-1", "ann"), "Accepted").await;
    let report = import(&database, "1,ann,p,,AC,1700000000\n2,ann,p,,AC,1700000000", &["--key-prefix", "s-"]);
    assert_eq!((&*outcome(&report), &report["live_without_external_id"]), ("1 imported, 1 live", &json!(true)));
    let resent = submissions::submit(&database.pool, TENANT, &[live("s-2", "ann")]).await.unwrap();
    assert!(matches!(resent[..], [Submitted::KeyTaken(_)]), "{resent:?}");
}

fn start(database: &TestDatabase, file: &NamedTempFile) -> Child {
    Command::new(env!("CARGO_BIN_EXE_judge-relay"))
        .args(["submissions", "import", "--json", "--refused", "/dev/null", "-"])
        .env_clear()
        .envs([("DATABASE_URL", &*database.stores.database_url), ("JUDGE_RELAY_ADMIN_TENANT", TENANT)])
        .stdin(file.reopen().unwrap())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap()
}

fn outcome_of(child: Child) -> String {
    outcome(&serde_json::from_slice::<Value>(&child.wait_with_output().unwrap().stdout).unwrap())
}

/// A file of two batches, and an open transaction that has taken a key of the second.
async fn blocked(database: &TestDatabase) -> (NamedTempFile, tokio_postgres::Client) {
    let (file, other) = (NamedTempFile::new().unwrap(), connect(&database.stores.database_url).await);
    std::fs::write(&file, HEADER.to_owned() + &many(1_100)).unwrap();
    let take = "begin; insert into submissions (id, tenant, idempotency_key, user_id, problem_id, lane)
                values (gen_random_uuid(), 'tenant', '1050', 'u0', 'p0', 'default')";
    other.batch_execute(take).await.unwrap();
    (file, other)
}

#[tokio::test]
async fn an_import_that_is_killed_inside_a_batch_resumes() {
    let database = TestDatabase::fresh().await;
    let (file, other) = blocked(&database).await;
    let mut child = start(&database, &file);
    until(&database.client, WAITING, "1").await;
    child.kill().unwrap();
    child.wait().unwrap();
    other.batch_execute("rollback").await.unwrap();
    assert_eq!(database.row(COUNTED).await, "1000 500");
    assert_eq!(database.row("select action from operator_actions").await, "submission.import_start");
    assert_eq!(outcome_of(start(&database, &file)), "100 imported, 1000 unchanged");
    assert_consistent(&database).await;
}

#[tokio::test]
async fn two_imports_and_a_live_submission_race_for_the_same_rows() {
    let database = TestDatabase::fresh().await;
    let (file, other) = blocked(&database).await;
    let first = start(&database, &file);
    until(&database.client, WAITING, "1").await;
    let second = start(&database, &file);
    until(&database.client, WAITING, "2").await;
    other.batch_execute("commit").await.unwrap();
    assert_eq!([first, second].map(outcome_of), ["1099 imported, 1 refused", "1099 unchanged, 1 live"]);
    assert_eq!(database.row(COUNTED).await, "1099 549");
}
