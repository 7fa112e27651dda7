//! Verifications through the routes, and their steps.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use judge_relay_lab::variables::ADMIN_TOKEN;
use judge_relay_operations::problems::manage;
use judge_relay_operations::problems::verify::{self, StartVerification};
use judge_relay_operations::{OperationError, Session};
use judge_relay_store::Pool;
use serde_json::{Value, json};
use uuid::Uuid;

use crate::harness::app::TestApp;
use crate::harness::command::run_on;
use crate::harness::database::TestDatabase;
use crate::harness::engine::PATIENCE;
use crate::harness::problems::{upload_zip, zip_of};
use crate::harness::wait::until_equal;
use crate::http::{ADMIN, token_row};

const START: &str = "/v1/admin/problems/p/verifications";
const OPEN: &str = "select count(*) from submissions where state = 'pending'";

async fn upload(database: &TestDatabase, answer: &str) {
    let zip = zip_of(&[
        ("1.in", "1\n"),
        ("1.out", answer),
        ("submissions/accepted/a.py", "print(1)"),
        ("submissions/wrong_answer/b.py", "print(2)"),
    ]);
    upload_zip(&database.pool, "default", "p", &zip, Default::default()).await.unwrap();
}

fn session(database: &TestDatabase) -> Session<'_> {
    Session { pool: &database.pool, tenant: "default", by: "the test", store_limit: PATIENCE }
}

#[actix::test]
async fn a_site_verifies_and_stores_the_limit() {
    let app = TestApp::builder().judger("python").replicas(2).serve().await;
    upload(&app.database, "1\n").await;
    app.act(ADMIN_TOKEN, "/v1/admin/lanes/rejudge:pause", &Value::Null).await.json_with(200);
    let started = app.act(ADMIN_TOKEN, START, &json!({"derive_time_limit": true})).await;
    let address = started.header("location").unwrap().to_owned();
    let report = started.json_with(202);
    assert_eq!(json!([report["finished"], report["waiting"][1]["expected"]]), json!([false, "wrong_answer"]));
    let store = format!("{address}:store-time-limit");
    app.act(ADMIN_TOKEN, &store, &Value::Null).await.problem(409);

    app.act(ADMIN_TOKEN, "/v1/admin/lanes/rejudge:resume", &Value::Null).await.json_with(200);
    until_equal("finished", true, async || app.read(&address, ADMIN_TOKEN).await["finished"].clone()).await;
    let report = app.read(&address, ADMIN_TOKEN).await;
    assert_eq!(json!([report["passed"], report["waiting"]]), json!([true, []]), "{report:#}");
    assert_eq!(app.database.row("select count(*) from submissions").await, "2");
    let stored = app.act(ADMIN_TOKEN, &store, &Value::Null).await.json_with(201);
    assert_eq!(stored["time_limit_ms"], report["derived_time_limit_ms"]);
    assert_eq!(stored["time_limit_guessed"], false);

    upload(&app.database, "2\n").await;
    app.act(ADMIN_TOKEN, &store, &Value::Null).await.problem(409);
}

#[tokio::test]
async fn concurrent_steps_submit_once_and_a_timeout_cancels() {
    let database = TestDatabase::fresh().await;
    let session = session(&database);
    upload(&database, "1\n").await;
    let id = verify::start(session, "p", StartVerification::default().into()).await.unwrap().id;
    futures_util::future::try_join_all((0..4).map(|_| verify::advance(session, id))).await.unwrap();
    assert_eq!(database.rows("select state from submissions").await, ["pending"]);

    database.execute("update verifications set deadline_at = clock_timestamp()").await;
    for _ in 0..3 {
        verify::advance(session, id).await.unwrap();
        assert_eq!(database.row(OPEN).await, "0");
    }
    let report = verify::read(session, id).await.unwrap();
    assert!(report.solutions[1].message.as_ref().unwrap().contains("timed out before"), "{report:?}");
    assert!(report.finished && !report.passed && report.solutions.len() == 2, "{report:?}");
    assert_eq!(database.rows("select state from submissions").await, ["cancelled", "cancelled"]);
}

#[tokio::test]
async fn a_step_that_panics_ends_its_verification() {
    /// The pool calls this for each connection. The first two find the verification and its problem.
    fn panic_in_the_step() -> Arc<str> {
        static CALLS: AtomicUsize = AtomicUsize::new(0);
        assert!(CALLS.fetch_add(1, Ordering::Relaxed) != 2, "a bug");
        Arc::default()
    }
    let database = TestDatabase::fresh().await;
    let session = session(&database);
    upload(&database, "1\n").await;
    let id = verify::start(session, "p", StartVerification::default().into()).await.unwrap().id;
    verify::advance(Session { pool: &database.pool.limited(1, panic_in_the_step), ..session }, id).await.unwrap();
    let failure = database.row("select failure from verifications where finished_at is not null").await;
    assert_eq!(failure, "judge-relay panicked: a bug");
}

#[tokio::test]
async fn verifications_are_bounded_and_end_with_their_problem() {
    let database = TestDatabase::fresh().await;
    let session = session(&database);
    upload(&database, "1\n").await;
    let start = async || verify::start(session, "p", StartVerification::default().into()).await;
    let mut ids = Vec::new();
    for _ in 0..5 {
        ids.push(start().await.unwrap().id);
    }
    assert!(matches!(start().await, Err(OperationError::NotNow(_))));

    manage::delete(session, "p").await.unwrap();
    for id in ids {
        verify::advance(session, id).await.unwrap();
    }
    assert_eq!(database.row("select count(failure), count(finished_at) from verifications").await, "5 5");
    assert_eq!(database.row("select count(*) from submissions").await, "0");
}

#[tokio::test]
async fn a_step_reads_twenty_results() {
    let database = TestDatabase::fresh().await;
    let session = session(&database);
    let solutions = (0..21).map(|number| format!("submissions/accepted/{number}.py"));
    let files: Vec<_> = solutions.chain(["1.in", "1.out"].map(str::to_owned)).map(|path| (path, "")).collect();
    upload_zip(&database.pool, "default", "p", &zip_of(&files), Default::default()).await.unwrap();
    let command = StartVerification { timeout_seconds: Some(0), ..StartVerification::default() };
    let id = verify::start(session, "p", command.into()).await.unwrap().id;
    for expected in [(21, false), (1, false), (0, true)] {
        verify::advance(session, id).await.unwrap();
        let report = verify::read(session, id).await.unwrap();
        assert_eq!((report.waiting.len(), report.finished), expected);
    }
}

/// Uploads three model solutions, and starts their verification.
async fn start_in(pool: &Pool, tenant: &str, lane: &str) -> Uuid {
    let solutions = (0..3).map(|number| format!("submissions/accepted/{number}.py"));
    let files: Vec<_> = solutions.chain(["1.in", "1.out"].map(str::to_owned)).map(|path| (path, "")).collect();
    upload_zip(pool, tenant, "p", &zip_of(&files), Default::default()).await.unwrap();
    let session = Session { pool, tenant, by: "the test", store_limit: PATIENCE };
    let lane = Some(lane.to_owned());
    let command = StartVerification { lane, derive_time_limit: Some(true), ..StartVerification::default() };
    verify::start(session, "p", command.into()).await.unwrap().id
}

#[tokio::test]
async fn all_tenants_together_leave_a_slot_free() {
    let database = TestDatabase::fresh().await;
    let mut ids = Vec::new();
    for tenant in ["a", "b", "c"] {
        ids.push(start_in(&database.pool, tenant, "rejudge").await);
    }
    for (slots, open) in [(1, "1"), (2, "1"), (3, "2"), (8, "7")] {
        let report = json!({"judgers": [{"name": "local", "capacity": slots, "load": 0}]});
        database.execute(&format!("update controller_reports set report = '{report}'")).await;
        // In each round, at least one step wins.
        for _ in &ids {
            let steps = ids.iter().map(|id| verify::advance(session(&database), *id));
            futures_util::future::try_join_all(steps).await.unwrap();
        }
        assert_eq!(database.row(OPEN).await, open, "{slots} slots");
    }
    assert_eq!(database.row("select count(distinct problem_version) from judge_requests").await, "3");
}

#[tokio::test]
async fn a_stop_or_a_pause_frees_the_slot() {
    let database = TestDatabase::fresh().await;
    let session = session(&database);
    let warnings_after_step = async |id| {
        verify::advance(session, id).await.unwrap();
        verify::read(session, id).await.unwrap().warnings.concat()
    };
    let first = start_in(&database.pool, "default", "rejudge").await;
    let second = start_in(&database.pool, "default", "rejudge").await;
    assert_eq!(warnings_after_step(first).await, "");
    assert!(warnings_after_step(second).await.contains("waits while version 1 of problem p"));

    let stopped = verify::stop(session, first).await.unwrap();
    assert!(stopped.finished && !stopped.passed, "{stopped:?}");
    assert_eq!(database.row(OPEN).await, "0");
    assert_eq!(warnings_after_step(second).await, "");

    database.execute("update lanes set paused = true where name = 'rejudge'").await;
    let paused = start_in(&database.pool, "default", "rejudge").await;
    assert!(warnings_after_step(paused).await.contains("the lane rejudge is resumed"));
    assert_eq!(warnings_after_step(start_in(&database.pool, "default", "default").await).await, "");
    assert_eq!(database.row(OPEN).await, "2");

    token_row(&database.pool, "makes the tenant known", "default", "client").await.unwrap();
    let output = run_on(&database.stores.database_url, &["problems", "verify", "p", "--stop", "--tenant", "default"]);
    assert!(String::from_utf8_lossy(&output.stdout).contains("stopped: 3"), "{output:?}");
    assert_eq!(database.row(OPEN).await, "0");
}

#[actix::test]
async fn a_client_finds_no_trial() {
    let app = TestApp::builder().api_only(|_| {}).await;
    let database = &app.database;
    token_row(&database.pool, "the site", "default", "client").await.unwrap();
    verify::advance(session(database), start_in(&database.pool, "default", "rejudge").await).await.unwrap();
    let trial = database.row("select id from submissions").await;
    // A client can add such a row during a cutover.
    let key = format!("('default', 'verify:{trial}', 'shadow')");
    database.execute(&format!("insert into submission_keys (tenant, idempotency_key, mode) values {key}")).await;
    for rest in ["?report=full", "?wait=60&version=old", "/live-url?"] {
        let path = format!("/v1/submissions/{trial}{rest}");
        app.get(&path, "the site").await.problem(404);
        app.get(&format!("{path}&tenant=default"), ADMIN).await.json_with(200);
    }
}
