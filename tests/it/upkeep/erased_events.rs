//! What an erasure leaves of a user's events: in the event log, the outbox and Redis.

use std::sync::Arc;

use judge_relay::actors::PublishBatch;
use judge_relay::actors::delivery::stream_publisher;
use judge_relay::actors::periodic::Periodic;
use judge_relay::actors::upkeep::stream_eraser::StreamEraser;
use judge_relay_protocol::Destination;
use judge_relay_store::delivery::outbox::{self, Leased};
use judge_relay_store::events::event_log;
use judge_relay_store::events::webhooks::endpoints::{self, EndpointChange, Target, WebhookSettings};
use judge_relay_store::upkeep::erasure::{self, Step, UserInScope};
use judge_relay_store::upkeep::retention::{Keep, sweep};
use judge_relay_supervision::Progress;
use serde_json::{Value, json};

use super::erasure::{KEEP_RUNNING, LOG_EVENTS, MARK, USER, advance, erase, expire_all, of_user};
use crate::harness::app::{ByHand, TestApp};
use crate::harness::database::TestDatabase;
use crate::harness::engine::PATIENCE;
use crate::harness::seed::TENANT;

async fn start() -> TestApp<ByHand> {
    let relay = TestApp::builder().by_hand().await;
    relay.database.execute(KEEP_RUNNING).await;
    relay
}

async fn claim(relay: &TestApp<ByHand>) -> Vec<Leased> {
    outbox::claim_events(&relay.database.pool, relay.engine().instance, PATIENCE, 500).await.unwrap()
}

async fn append(relay: &TestApp<ByHand>, rows: Vec<Leased>) -> usize {
    let batch = PublishBatch { rows, claimed_at: tokio::time::Instant::now(), lease: PATIENCE };
    stream_publisher::publish(&stream_publisher::Resources::of(relay.engine()), batch).await.published
}

async fn publish_events(relay: &TestApp<ByHand>) {
    while append(relay, claim(relay).await).await > 0 {}
}

/// Takes the erasure as far as it goes without Redis.
async fn delete_submissions(database: &TestDatabase) {
    advance(database, USER).await;
    database.execute(LOG_EVENTS).await;
    assert_eq!(advance(database, USER).await, Step::Waiting);
    assert_eq!(database.row(&format!("select count(*) from submissions where user_id = '{MARK}'")).await, "0");
}

async fn delete_entries(relay: &TestApp<ByHand>) {
    let mut eraser = StreamEraser::new(Arc::clone(relay.engine()));
    while eraser.pass().await.unwrap() == Progress::More {}
}

/// The user, verdict and change of each entry in the stream.
async fn stream(relay: &TestApp<ByHand>) -> Value {
    let payloads = relay.entries("events").await.into_iter().flatten().filter(|(name, _)| name == "payload");
    let payloads = payloads.map(|(_, payload)| serde_json::from_str::<Value>(&payload).unwrap());
    payloads.map(|payload| json!([payload["user_id"], payload["verdict"], payload["change"]])).collect()
}

#[tokio::test]
async fn logged_events_are_blanked() {
    let database = TestDatabase::fresh().await;
    let submission = database.judged(of_user(MARK, "cs1"), "Accepted").await.submission;
    let with_points = r#"update submissions set score = 7, max_score = 9;
        update outbox_events set payload = payload || '{"score": 7, "max_score": 9, "groups": []}'
        where destination = 'events'"#;
    database.execute(with_points).await;
    database.rejudge(submission).await;
    database.park(submission).await;
    database.judged(of_user("bob", "cs1"), "Accepted").await;
    database.execute(LOG_EVENTS).await;
    let of_others = format!("select event_log::text from event_log where aggregateid <> '{submission}'");
    let others = database.rows(&of_others).await;

    erase(&database, USER).await;
    assert_eq!(database.rows(&of_others).await, others);
    let common = json!({"tenant": TENANT, "submission_id": submission, "external_id": submission, "erased": true});
    let rest = format!(
        "select payload - '{{tenant, submission_id, external_id, erased, generation, sequence, cause, message}}'::text[]
         from event_log where payload @> '{common}' order by position"
    );
    let rest: Value = database.rows(&rest).await.iter().map(|row| row.parse::<Value>().unwrap()).collect();
    let (problem_id, contest_id) = (of_user(MARK, "cs1").problem_id, of_user(MARK, "cs1").contest_id);
    let expected = json!([
        {
            "user_id": "", "problem_id": problem_id, "contest_id": contest_id, "course_id": "cs1", "verdict": "",
            "excluded": true, "time_max_ms": null, "time_total_ms": null, "memory_max_bytes": null,
        },
        {"standing_verdict": null, "standing_verdict_generation": null},
        {"standing_verdict": null, "standing_verdict_generation": null, "state": "judged"},
        {
            "user_id": "", "problem_id": problem_id, "contest_id": contest_id, "course_id": "cs1", "state": "judged",
            "change": "excluded", "excluded": true, "standing_verdict": null, "standing_verdict_generation": null,
        },
    ]);
    assert_eq!(rest, expected);
}

/// Retention or an earlier version's erasure may have deleted all the rest.
#[tokio::test]
async fn events_that_outlive_their_submissions_are_blanked_in_the_same_scope() {
    let database = TestDatabase::fresh().await;
    let start_of_id = "x".repeat(64);
    let [user, other] = ["a", "b"].map(|end| format!("{start_of_id}{end}"));
    for (user, course) in [(&user, "cs1"), (&user, "cs2"), (&other, "cs1"), (&user, "cs1")] {
        database.judged(of_user(user, course), "WrongAnswer").await;
    }
    expire_all(&database).await;
    let only_the_log = "truncate counter_moves, names; update event_log set tenant = 'other' where position = 4";
    database.execute(only_the_log).await;

    let in_course = UserInScope { user_id: &user, course_id: Some("cs1"), ..USER };
    assert!(erasure::is_stored(&database.pool, in_course).await.unwrap());
    erase(&database, in_course).await;
    let users = database.rows("select payload ->> 'user_id' from event_log order by position").await;
    assert_eq!(users, ["", &user, &other, &user]);
    assert!(!erasure::is_stored(&database.pool, in_course).await.unwrap());
}

#[tokio::test]
async fn an_event_that_is_only_kept_for_a_webhook_is_blanked() {
    let database = TestDatabase::fresh().await;
    let target = Target { tenant: TENANT, name: "hook", by: "test" };
    endpoints::change(&database.pool, target, &EndpointChange::Create(WebhookSettings::default())).await.unwrap();
    database.judged(of_user(MARK, "cs1"), "Accepted").await;
    expire_all(&database).await;
    let copy = "insert into webhook_deliveries (endpoint_id, position, event_id, aggregate_type, aggregate_id)
                select e.id, l.position, l.id, l.aggregatetype, l.aggregateid from webhook_endpoints e, event_log l;
                update webhook_endpoints set position = (select position from event_log_head)";
    database.execute(copy).await;
    assert_eq!(event_log::expire_through(&database.pool, i64::MAX).await.unwrap(), 1);

    erase(&database, USER).await;
    let kept = event_log::at(&database.pool, &[1]).await.unwrap();
    let payload: Value = serde_json::from_str(kept[0].payload.0.get()).unwrap();
    assert_eq!(json!([payload["user_id"], payload["verdict"], payload["erased"]]), json!(["", "", true]));
}

#[actix::test]
async fn every_copy_leaves_redis_and_the_exclusion_takes_their_place() {
    let relay = &start().await;
    relay.database.judged(of_user(MARK, "cs1"), "Accepted").await;
    relay.database.judged(of_user("bob", "cs1"), "Accepted").await;
    publish_events(relay).await;
    // The second copies are on a later page.
    let mut others = redis::pipe();
    for _ in 0..600 {
        others.cmd("XADD").arg((relay.engine().streams.key(&Destination::EVENTS), "*", "other", "entry"));
    }
    others.exec_async(&mut relay.raw_redis().await).await.unwrap();
    let resend =
        "update outbox_events set published_at = null, stream_id = null, replay = 1 where destination = 'events'";
    relay.database.execute(resend).await;
    advance(&relay.database, USER).await;
    publish_events(relay).await;

    delete_submissions(&relay.database).await;
    publish_events(relay).await;
    delete_entries(relay).await;
    assert_eq!(advance(&relay.database, USER).await, Step::Finished);
    let bob = json!(["bob", "accepted", null]);
    assert_eq!(stream(relay).await, json!([bob, bob, ["", null, "excluded"]]));
}

#[actix::test]
async fn events_that_are_held_back_do_not_block_and_are_sent_blanked() {
    let relay = &start().await;
    let database = &relay.database;
    database.judged(of_user(MARK, "cs1"), "Accepted").await;
    delete_submissions(database).await;
    delete_entries(relay).await;
    assert_eq!(advance(database, USER).await, Step::Finished);

    let left_after = async |days: i32| {
        let age = format!(
            "update erased_submissions set erased_at = erased_at - interval '{days} days';
             update outbox_events set published_at = published_at - interval '{days} days' where published_at is not null"
        );
        database.execute(&age).await;
        sweep(&database.pool, &Keep { history: 0, reports: 0, submissions: 0, actions: 0 }, 100).await.1.unwrap();
        database.row("select count(*), (select count(*) from erased_submissions) from outbox_events").await
    };
    database.execute("insert into archive_switch default values").await;
    assert_eq!(left_after(30).await, "1 1");
    publish_events(relay).await;
    assert_eq!(stream(relay).await, json!([["", null, "excluded"]]));
    assert_eq!(left_after(6).await, "1 1");
    assert_eq!(left_after(2).await, "0 0");
    assert_eq!(database.row("select count(*) from archive_queue").await, "0");
}

#[actix::test]
async fn an_event_that_is_being_published_is_awaited() {
    let relay = &start().await;
    relay.database.judged(of_user(MARK, "cs1"), "Accepted").await;
    let leased = claim(relay).await;
    let lease_end = relay.database.row("select max(claim_until) from outbox_events").await;
    delete_submissions(&relay.database).await;
    delete_entries(relay).await;
    append(relay, leased).await;
    assert_eq!(advance(&relay.database, USER).await, Step::Waiting);

    relay.database.execute(&format!("update erased_submissions set due_at = now() where due_at = '{lease_end}'")).await;
    delete_entries(relay).await;
    assert_eq!(advance(&relay.database, USER).await, Step::Finished);
    assert_eq!(stream(relay).await, json!([]));
}
