//! Graceful shutdown: what a process still answers, finishes and releases, and in which order.

use judge_relay_fake_controller::When;
use judge_relay_lab::stores::{PrivatePostgres, PrivateRedis, StoreOptions};
use judge_relay_lab::variables::ADMIN_TOKEN;
use serde_json::json;

use crate::harness::app::{Processes, TestApp};
use crate::harness::database::{connect, rows, until};
use crate::harness::frozen::Frozen;
use crate::harness::seed::{CASES, finish_body};
use crate::harness::socket::{Socket, status_of};
use crate::harness::wait::Wait;

async fn not_ready(service: &TestApp<Processes>) {
    let wait = Wait::new();
    loop {
        let answer = service
            .try_send("GET", "/readyz", ADMIN_TOKEN, &[], "")
            .await
            .unwrap_or_else(|_| panic!("it has ended already: {}", service.log()));
        if answer.status == 503 {
            return;
        }
        wait.pause(answer.text).await;
    }
}

#[actix::test]
async fn a_process_that_is_asked_to_end_is_alive_and_not_ready_takes_callbacks_finishes_its_posts_and_leaves() {
    let service = TestApp::builder().log("info").serve().await;
    let database = &service.database.client;
    service.fake().set(|s| s.judge_updates = false);
    service.submit("waits-for-its-callback", "// verdict: never").await;
    until(database, "select count(*) from judge_attempts where state = 'accepted'", "1").await;
    let finish_url = service.fake().with_journal(|journal| journal.jobs().next().unwrap().finish_url.clone());
    // The second POST is in progress while the process is asked to end.
    service.fake().set(|s| s.create_delay = When::Next(1).with(3.0));
    service.submit("under-way", "// verdict: ac").await;
    until(database, "select count(*) from judge_attempts where state = 'sending'", "1").await;
    service.terminate();
    not_ready(&service).await;
    let alive = service.get("/healthz", ADMIN_TOKEN).await;
    assert!(alive.status == 200 && alive.closes(), "{alive:?}");
    let body = String::from_utf8(finish_body(&["Accepted"; CASES])).unwrap();
    let callback = service.send("POST", &finish_url, ADMIN_TOKEN, &[], &body).await;
    assert_eq!(callback.status, 200, "the callback endpoint is the last to close: {callback:?}");
    assert_eq!(rows(database, "select state from submissions where verdict = 'accepted'").await, ["judged"]);
    assert!(rows(database, "select 1 from judge_attempts where state = 'sending'").await.len() == 1, "still in flight");
    assert_eq!(service.ended().await.code(), Some(0), "{}", service.log());
    // The POST was waited for and recorded; nothing is leased, nothing is half done, nobody is taken for alive.
    let sending = "select count(*) from judge_attempts where state in ('sending', 'ambiguous')";
    assert_eq!(rows(database, sending).await, ["0"]);
    assert_eq!(rows(database, "select count(*) from outbox_events where claimed_by is not null").await, ["0"]);
    assert_eq!(rows(database, "select count(*) from instances").await, ["0"]);
    assert!(service.try_send("GET", "/healthz", ADMIN_TOKEN, &[], "").await.is_err(), "nobody listens any more");
}

#[actix::test]
async fn what_is_submitted_while_a_process_ends_is_committed_and_waits_for_another() {
    let service = TestApp::builder().log("info").serve().await;
    let database = &service.database.client;
    service.fake().set(|s| s.create_delay = When::Next(1).with(2.0));
    service.submit("under-way", "// verdict: ac").await;
    until(database, "select count(*) from judge_attempts where state = 'sending'", "1").await;
    service.terminate();
    not_ready(&service).await;
    let id = service.submit("late", "// verdict: ac").await;
    assert_eq!(service.ended().await.code(), Some(0), "{}", service.log());
    // It waits in the outbox or, if the poller's last pass still met it, in its stream.
    let late = format!(
        "select s.state, o.claimed_by, (select count(*) from judge_attempts a where a.submission_id = s.id)
         from submissions s join outbox_events o on o.aggregate_id = s.id where s.id = '{id}'"
    );
    assert_eq!(rows(database, &late).await, ["pending ∅ 0"]);
}

/// An HTTP worker that ends takes its connections along, and the other workers' requests share them.
#[actix::test]
async fn no_connection_of_the_http_server_closes_while_a_request_is_in_flight() {
    let variables = [("JUDGE_RELAY_DRAIN_MS", "600000"), ("JUDGE_RELAY_BODY_TIMEOUT_MS", "600000")];
    let service = TestApp::builder().variables(&variables).log("info").serve().await;
    let database = connect(service.database_url()).await;
    // The two workers take sockets in turn. While the first one's read is blocked, the second opens a connection too.
    service.database.execute("begin; lock operator_actions").await;
    let release = async {
        let blocked = "select count(*) from pg_stat_activity where datname = current_database()
                       and application_name = 'judge-relay edge' and wait_event_type = 'Lock'";
        until(&database, blocked, "2").await;
        service.database.execute("commit").await;
    };
    tokio::join!(service.get("/v1/admin/audit", ADMIN_TOKEN), service.get("/v1/admin/audit", ADMIN_TOKEN), release);
    let body = json!({"problem_id": "p", "user_id": "u", "request": crate::delivery::journey::request("")}).to_string();
    let head = format!(
        "POST /v1/submissions HTTP/1.1\r\nHost: test\r\nAuthorization: Bearer {ADMIN_TOKEN}\r\nIdempotency-Key: slow\r\n\
         Content-Type: application/json\r\nContent-Length: {}\r\nExpect: 100-continue\r\n\r\n",
        body.len()
    );
    let mut slow = Socket::open(&service.base, &head).await;
    assert_eq!(status_of(&slow.head().await), 100);
    let connections = "select pid from pg_stat_activity
                       where datname = current_database() and application_name = 'judge-relay edge'";
    let before = rows(&database, connections).await;
    assert!(before.len() >= 2, "{before:?}");
    service.terminate();
    until(&database, "select count(*) from instances", "0").await;
    let after = rows(&database, connections).await;
    assert!(before.iter().all(|pid| after.contains(pid)), "{before:?}, then {after:?}");
    slow.send(&body).await;
    assert_eq!(status_of(&slow.head().await), 202);
    drop(slow);
    assert_eq!(service.ended().await.code(), Some(0), "{}", service.log());
}

#[actix::test]
async fn a_process_ends_although_postgresql_answers_nothing_any_more() {
    let postgresql = PrivatePostgres::start(&StoreOptions::disposable()).unwrap();
    let url = postgresql.url();
    judge_relay_store::db::migrations::run(&url).await.unwrap();
    let service =
        TestApp::builder().database_url(&url).variable("JUDGE_RELAY_DRAIN_MS", "2000").log("info").serve().await;
    let database = connect(&url).await;
    service.submit("judged", "// verdict: never").await;
    until(&database, "select count(*) from judge_attempts where state = 'accepted'", "1").await;
    let frozen = Frozen::server(postgresql.process_id().unwrap());
    service.terminate();
    assert_eq!(service.ended().await.code(), Some(0), "{}", service.log());
    assert!(service.log().contains("a store did not answer"), "{}", service.log());
    drop(frozen);
    // The row that could not be deleted grows old, and what is at the controller is still expected from it.
    assert_eq!(rows(&database, "select state from judge_attempts").await, ["accepted"]);
    assert_eq!(rows(&database, "select count(*) from instances").await, ["1"]);
}

#[actix::test]
async fn a_process_leaves_although_redis_answers_nothing_any_more() {
    let redis = PrivateRedis::start(&StoreOptions::disposable()).unwrap();
    let service =
        TestApp::builder().redis_url(&redis.url()).variable("JUDGE_RELAY_DRAIN_MS", "8000").log("info").serve().await;
    let database = connect(service.database_url()).await;
    // Asked for each of them, Redis would be waited for longer than a drain may take.
    let lanes =
        "insert into lanes (name, weight, position) select 'lane-' || n, 1, 100 + n from generate_series(1, 100) n";
    database.batch_execute(lanes).await.unwrap();
    let frozen = Frozen::server(redis.process_id().unwrap());
    service.terminate();
    assert_eq!(service.ended().await.code(), Some(0), "{}", service.log());
    drop(frozen);
    assert_eq!(rows(&database, "select count(*) from instances").await, ["0"], "{}", service.log());
    assert_eq!(rows(&database, "select count(*) from outbox_events where claimed_by is not null").await, ["0"]);
}
