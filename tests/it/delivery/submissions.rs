//! How a submission enters: once per key, and with its intent or not at all.

use std::assert_matches;

use judge_relay_lab::stores::{PrivatePostgres, StoreOptions};
use judge_relay_lab::variables::ADMIN_TOKEN;
use judge_relay_protocol::SubmissionId;
use judge_relay_store::StoreError;
use judge_relay_store::db::migrations;
use judge_relay_store::delivery::lanes;
use judge_relay_store::delivery::submissions::{NewSubmission, Submitted, submit};
use serde_json::json;
use uuid::Uuid;

use super::journey::request;
use crate::harness::app::{ServeProcess, TestApp};
use crate::harness::database::{TestDatabase, connect, pool, rows, until};
use crate::harness::seed::{TENANT, new_submission};

const ROWS: &str = "select (select count(*) from submissions), (select count(*) from judge_requests),
                           (select count(*) from outbox_events)";

#[tokio::test]
async fn a_submission_has_its_request_and_its_intent() {
    let database = TestDatabase::fresh().await;
    let submission = database.submit(1).await[0];
    assert_eq!(database.row(ROWS).await, "1 1 1");
    let intent =
        "select aggregate_id, aggregate_sequence, generation, destination, event_type, cause from outbox_events";
    assert_eq!(database.row(intent).await, format!("{submission} 1 1 judge:default JudgeRequested submit"));
    let row = "select state, generation, last_generation, last_sequence, attempts_used, verdict from submissions";
    assert_eq!(database.row(row).await, "pending 1 1 1 0 ∅");
}

#[tokio::test]
async fn the_oldest_waiting_submission_is_found() {
    let database = TestDatabase::fresh().await;
    let first = database.submit(1).await[0];
    database.submit(1).await;
    let oldest = lanes::oldest_waiting(&database.pool).await.unwrap().unwrap();
    assert_eq!(oldest.id, first.0);
    assert_eq!(oldest.tenant, TENANT);
    database.execute("update outbox_events set quarantined_at = now()").await;
    assert_eq!(lanes::oldest_waiting(&database.pool).await.unwrap().unwrap().id, first.0, "also in quarantine");
}

#[tokio::test]
async fn the_same_key_answers_as_the_first_time_and_another_body_is_refused() {
    let database = TestDatabase::fresh().await;
    let first = database.submit_all(&[new_submission("key")]).await[0];
    let other_body = NewSubmission { content_hash: [9; 32], ..new_submission("key") };
    let items = [new_submission("key"), other_body, new_submission("new")];
    let submitted = submit(&database.pool, TENANT, &items).await.unwrap();
    assert_eq!(submitted, [Submitted::Known(first), Submitted::KeyTaken(first), Submitted::New]);
    assert_eq!(database.row(ROWS).await, "2 2 2");

    let elsewhere = submit(&database.pool, "other tenant", &[new_submission("key")]).await.unwrap();
    assert_eq!(elsewhere, [Submitted::New], "keys are a tenant's own");
}

#[tokio::test]
async fn the_same_key_twice_in_one_batch_is_one_submission() {
    let database = TestDatabase::fresh().await;
    let items = [
        new_submission("key"),
        new_submission("key"),
        NewSubmission { content_hash: [9; 32], ..new_submission("key") },
    ];
    let submitted = submit(&database.pool, TENANT, &items).await.unwrap();
    assert_eq!(database.row(ROWS).await, "1 1 1");
    let stored = SubmissionId(database.row("select id from submissions").await.parse::<Uuid>().unwrap());
    let place = items.iter().position(|item| item.id == stored).unwrap();
    for (at, (item, became)) in items.iter().zip(&submitted).enumerate() {
        let expected = match at {
            _ if at == place => Submitted::New,
            _ if item.content_hash == items[place].content_hash => Submitted::Known(stored),
            _ => Submitted::KeyTaken(stored),
        };
        assert_eq!(*became, expected, "item {at} of {submitted:?}");
    }
}

#[tokio::test]
async fn the_same_batch_from_many_sides_at_once_is_stored_once() {
    let database = TestDatabase::fresh().await;
    let batch = |is_backwards: bool| {
        let mut items: Vec<_> = (0..20).map(|n| new_submission(&n.to_string())).collect();
        if is_backwards {
            items.reverse();
        }
        items
    };
    let batches: Vec<Vec<NewSubmission>> = (0..6).map(|n| batch(n % 2 == 0)).collect();
    let answers =
        futures_util::future::join_all(batches.iter().map(|batch| submit(&database.pool, TENANT, batch))).await;
    let answers: Vec<Submitted> = answers.into_iter().flat_map(Result::unwrap).collect();
    assert_eq!(answers.iter().filter(|one| **one == Submitted::New).count(), 20);
    assert_eq!(answers.iter().filter(|one| matches!(one, Submitted::Known(_))).count(), 100);
    assert_eq!(database.row(ROWS).await, "20 20 20");
}

#[tokio::test]
async fn an_unknown_lane_is_said_and_does_not_hurt_the_others() {
    let database = TestDatabase::fresh().await;
    let lost = NewSubmission { lane: "nowhere".to_owned(), ..new_submission("lost") };
    let submitted = submit(&database.pool, TENANT, &[lost, new_submission("good")]).await.unwrap();
    assert_eq!(submitted, [Submitted::NoLane, Submitted::New]);
    assert_eq!(database.row(ROWS).await, "1 1 1");
}

#[tokio::test]
async fn what_is_rolled_back_has_neither_row_nor_intent() {
    let database = TestDatabase::fresh().await;
    for broken in
        ["outbox_events add constraint broken check (false)", "judge_requests add constraint broken check (false)"]
    {
        database.execute(&format!("alter table {broken}")).await;
        let refused = submit(&database.pool, TENANT, &[new_submission("key"), new_submission("other")]).await;
        assert_matches!(refused, Err(StoreError::Refused(_)));
        assert_eq!(database.row(ROWS).await, "0 0 0");
        let table = broken.split(' ').next().unwrap();
        database.execute(&format!("alter table {table} drop constraint broken")).await;
    }
    database.submit_all(&[new_submission("key")]).await;
    assert_eq!(database.row(ROWS).await, "1 1 1", "the key is still free");
}

/// The first commit stands for one that no standby has received, and whose answer the client never got.
#[tokio::test]
async fn a_repeat_waits_for_the_standby() {
    let options = StoreOptions::disposable()
        .setting("synchronous_commit", "local")
        .setting("synchronous_standby_names", "absent")
        .setting("wal_level", "replica")
        .setting("max_wal_senders", "1");
    let server = PrivatePostgres::start(&options).unwrap();
    migrations::run(&server.url()).await.unwrap();
    let first = new_submission("key");
    let id = first.id;
    assert_eq!(submit(&pool(&server.url(), 1), TENANT, &[first]).await.unwrap(), [Submitted::New]);

    let observer = connect(&server.url()).await;
    rows(&observer, "alter role current_user set synchronous_commit = on").await;
    let synchronous = pool(&server.url(), 1);
    let repeat = [new_submission("key")];
    let release = async {
        let waiting = "from pg_stat_activity where wait_event = 'SyncRep' and backend_type = 'client backend'";
        until(&observer, &format!("select count(*) {waiting}"), "1").await;
        // This ends only the wait, and the commit stands.
        rows(&observer, &format!("select pg_cancel_backend(pid) {waiting}")).await;
    };
    let (repeated, ()) = tokio::join!(submit(&synchronous, TENANT, &repeat), release);
    assert_eq!(repeated.unwrap(), [Submitted::Known(id)]);
}

/// A deferred trigger runs when all rows are written, as the first step of the commit. This one waits for the test.
const HOLD_COMMITS: &str = "
    select pg_advisory_lock(1);
    create function hold() returns trigger language plpgsql
    set lock_timeout = 0 set client_connection_check_interval = 0
    as 'begin perform pg_advisory_xact_lock_shared(1); return null; end';
    create constraint trigger hold after insert on outbox_events initially deferred
    for each row execute function hold()";
const HELD: &str = "pg_stat_activity where datname = current_database() and wait_event = 'advisory'";
const SUBMITTED: &str = "
    select (select count(*) from submissions), (select count(*) from judge_requests),
           (select count(*) from outbox_events where destination <> 'events')";

#[actix::test]
async fn a_kill_before_the_commit_leaves_all_or_nothing() {
    // PostgreSQL rolls back if it notices the death in time. Otherwise it commits for a client that is gone.
    let notice_death = format!("select pg_terminate_backend(pid, 60000) from {HELD}");
    for (ending, expected) in [(&*notice_death, "0 0 0"), ("", "1 1 1")] {
        let app = TestApp::builder().serve().await;
        let database = &app.database;
        database.execute(HOLD_COMMITS).await;
        let body = json!({"problem_id": "p", "user_id": "u", "request": request("// verdict: ac")});
        let key = [("Idempotency-Key", "key")];
        let kill = async {
            until(&database.client, &format!("select count(*) from {HELD}"), "1").await;
            assert_eq!(database.row(SUBMITTED).await, "0 0 0");
            app.kill();
        };
        let (answer, ()) =
            tokio::join!(app.try_send("POST", "/v1/submissions", ADMIN_TOKEN, &key, body.to_string()), kill);
        assert!(answer.is_err(), "it was answered before its commit: {answer:?}");
        database.execute(ending).await;
        // The second lock waits for the end of the held transaction.
        database.execute("select pg_advisory_unlock(1); select pg_advisory_xact_lock(1)").await;
        assert_eq!(database.row(SUBMITTED).await, expected);

        let successor = ServeProcess::spawn(app.variables_with(&[]));
        successor.until_ready().await;
        app.post("/v1/submissions", ADMIN_TOKEN, "key", &body).await.json_with(202);
        until(&database.client, "select submits, accepts from user_stats_now", "1 1").await;
        assert_eq!(database.row(SUBMITTED).await, "1 1 1");
    }
}
