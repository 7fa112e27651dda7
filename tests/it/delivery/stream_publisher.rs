//! StreamPublisher: accepted by Redis and not yet marked; rows that can never be published.

use std::cell::Cell;
use std::time::Duration;

use judge_relay::actors::delivery::stream_publisher::{Resources, publish};
use judge_relay::actors::{PublishBatch, PublishReport};
use judge_relay_protocol::Destination;
use judge_relay_store::delivery::outbox::{self, Leased};
use judge_relay_stream::{Appended, EventOut};
use tokio::time::Instant;

use crate::harness::app::{ByHand, TestApp};
use crate::harness::process::Timer;

async fn claim(relay: &TestApp<ByHand>) -> Vec<Leased> {
    let engine = relay.engine();
    let lanes = [(Destination::of_lane("default"), 100)];
    outbox::claim_lanes(&engine.pool, engine.instance, engine.config.pace.lease, &lanes).await.unwrap()
}

async fn publish_rows(relay: &TestApp<ByHand>, rows: Vec<Leased>) -> PublishReport {
    let lease = relay.engine().config.pace.lease;
    publish(&Resources::of(relay.engine()), PublishBatch { rows, claimed_at: Instant::now(), lease }).await
}

async fn length(relay: &TestApp<ByHand>) -> usize {
    relay.engine().streams.lengths(&[Destination::of_lane("default")]).await.unwrap()[0]
}

#[actix::test]
async fn a_row_without_an_object_as_payload_is_quarantined_alone_and_its_neighbours_go_out() {
    let relay = &TestApp::builder().by_hand().await;
    for _ in 0..3 {
        relay.submit("// verdict: ac").await;
    }
    relay
        .database
        .execute(
            "update outbox_events set payload = '[1]' where event_id = (select event_id from outbox_events limit 1)",
        )
        .await;
    let rows = claim(relay).await;
    let report = publish_rows(relay, rows).await;
    assert_eq!(report, PublishReport { published: 2, quarantined: 1, outage: None });
    assert_eq!(length(relay).await, 2);
    let poison = "select last_error, published_at, claimed_by from outbox_events where quarantined_at is not null";
    assert_eq!(relay.database.row(poison).await, "its payload is not a JSON object ∅ ∅");
    // Repaired by hand it continues its way.
    relay.database.execute("update outbox_events set payload = '{}', quarantined_at = null").await;
    relay.run_until_settled().await;
}

#[actix::test]
async fn a_quarantined_event_holds_later_events_of_its_submission_and_nobody_else() {
    let relay = &TestApp::builder().by_hand().await;
    let first = relay.send("// verdict: wa").await;
    let second = relay.send("// verdict: wa").await;
    relay.until("select count(*) from submissions where state = 'judged'", "2").await;
    relay.database.rejudge(first).await;
    relay.publish().await;
    relay
        .database
        .execute(&format!(
            "update outbox_events set published_at = null, stream_id = null, payload = '\"text\"'
             where destination = 'events' and aggregate_id = '{}'",
            first.0
        ))
        .await;
    relay.publish().await;
    relay.dispatch().await;
    relay.until("select count(*) from submissions where state = 'judged'", "2").await;
    relay.publish().await;
    relay.publish().await;
    let events = |id: judge_relay_protocol::SubmissionId| {
        format!(
            "select aggregate_sequence, published_at is not null, quarantined_at is not null from outbox_events
             where destination = 'events' and aggregate_id = '{}' order by 1",
            id.0
        )
    };
    assert_eq!(relay.database.rows(&events(first)).await, ["2 f t", "4 f f"], "the later one waits for the earlier");
    assert_eq!(relay.database.rows(&events(second)).await, ["2 t f"]);
}

#[actix::test]
async fn a_row_that_was_appended_and_not_marked_is_recognised_and_not_appended_again() {
    let relay = &TestApp::builder().by_hand().await;
    relay.submit("// verdict: ac").await;
    let rows = claim(relay).await;
    let entry = EventOut {
        destination: rows[0].destination.clone(),
        event_id: rows[0].event_id,
        replay: 0,
        aggregate_id: rows[0].aggregate_id,
        sequence: rows[0].aggregate_sequence,
        generation: rows[0].generation,
        event_type: rows[0].event_type.clone(),
        schema_version: rows[0].schema_version,
        cause: rows[0].cause.clone(),
        occurred_ms: rows[0].occurred_ms,
        payload: "{}".to_owned(),
    };
    let appended = relay.engine().streams.append(&[entry], Duration::from_secs(600)).await.unwrap();
    let [Appended::Now(id)] = &appended[..] else { panic!("{appended:?}") };
    assert_eq!(publish_rows(relay, rows).await.published, 1);
    assert_eq!(length(relay).await, 1);
    assert_eq!(relay.database.row("select stream_id from outbox_events").await, *id);
    relay.run_until_settled().await;
    assert_eq!(relay.jobs(), 1);
}

#[actix::test]
async fn a_second_entry_of_one_intent_is_acked_without_a_second_judging() {
    let relay = &TestApp::builder().by_hand().await;
    relay.submit("// verdict: ac").await;
    let rows = claim(relay).await;
    publish_rows(relay, rows.clone()).await;
    // Its deduplication key has expired, its mark was lost.
    let mut redis = relay.raw_redis().await;
    let keys: Vec<String> =
        redis::cmd("KEYS").arg(format!("*{}*", rows[0].event_id)).query_async(&mut redis).await.unwrap();
    assert_eq!(keys.len(), 1, "one deduplication key");
    let _: () = redis::cmd("DEL").arg(&keys).query_async(&mut redis).await.unwrap();
    relay.database.execute("update outbox_events set published_at = null, stream_id = null").await;
    publish_rows(relay, rows).await;
    assert_eq!(length(relay).await, 2);
    relay.run_until_settled().await;
    assert_eq!(relay.jobs(), 1);
}

#[actix::test]
async fn with_redis_cut_the_rows_keep_their_lease_and_are_published_after_it() {
    let relay = &TestApp::builder().short_timers(&[Timer::RedisConnect]).by_hand().await;
    relay.submit("// verdict: ac").await;
    let rows = claim(relay).await;
    relay.redis.cut();
    let report = publish_rows(relay, rows).await;
    assert!(report.outage.is_some(), "{report:?}");
    let row = "select published_at, quarantined_at, claimed_by is not null from outbox_events";
    assert_eq!(relay.database.row(row).await, "∅ ∅ t");
    relay.redis.restore();
    relay.run_until_settled().await;
}

#[actix::test]
async fn with_postgresql_cut_after_the_append_the_entry_is_found_again_and_judged_once() {
    let relay = &TestApp::builder().short_timers(&[Timer::PostgresConnect]).by_hand().await;
    relay.submit("// verdict: ac").await;
    let rows = claim(relay).await;
    relay.postgresql.cut();
    let report = publish_rows(relay, rows).await;
    assert!(report.outage.is_some() && report.published == 0, "{report:?}");
    assert_eq!(length(relay).await, 1);
    relay.postgresql.restore();
    relay.run_until_settled().await;
    assert_eq!(relay.jobs(), 1);
}

#[actix::test]
async fn a_batch_that_waited_until_its_lease_was_about_to_end_is_not_sent() {
    let relay = &TestApp::builder().by_hand().await;
    relay.submit("// verdict: ac").await;
    let rows = claim(relay).await;
    let pace = &relay.engine().config.pace;
    let claimed_at = Instant::now().checked_sub(pace.lease).unwrap();
    let report = publish(&Resources::of(relay.engine()), PublishBatch { rows, claimed_at, lease: pace.lease }).await;
    assert!(report.outage.is_some());
    assert_eq!(length(relay).await, 0);
    relay.run_until_settled().await;
}

#[actix::test]
async fn a_missing_stream_is_not_created_here_and_its_rows_are_due_again() {
    let relay = &TestApp::builder().by_hand().await;
    relay.submit("// verdict: ac").await;
    relay.flush_redis().await;
    let rows = claim(relay).await;
    assert_eq!(publish_rows(relay, rows).await, PublishReport::default());
    assert_eq!(relay.engine().streams.missing(&Destination::of_lane("default")).await.unwrap(), Some("stream"));
    let row = "select last_error, claimed_by, quarantined_at from outbox_events";
    assert_eq!(relay.database.row(row).await, "its stream is missing ∅ ∅");
    relay.run_until_settled().await;
}

#[actix::test]
async fn while_redis_is_silent_no_transaction_is_open_and_submissions_are_taken() {
    let relay = &TestApp::builder().by_hand().await;
    relay.submit("// verdict: ac").await;
    let engine = relay.engine();
    let lease = engine.config.pace.lease;
    let claimed_at = Instant::now();
    let rows = claim(relay).await;
    relay.redis.hang();
    for _ in 0..10 {
        // The TCP proxy notices before the first byte is sent.
        tokio::task::yield_now().await;
    }
    let has_ended = Cell::new(false);
    let publishing = async {
        publish(&Resources::of(engine), PublishBatch { rows, claimed_at, lease }).await;
        has_ended.set(true);
    };
    let looking = async {
        relay.assert_nothing_is_locked().await;
        assert!(!has_ended.get(), "it waits for Redis all the while");
        relay.redis.restore();
    };
    tokio::join!(biased; publishing, looking);
    relay.run_until_settled().await;
}
