//! From `own_events` through the event log to the stream, with several replicas and with losses.

use judge_relay::actors::events::{event_log_writer, own_event_publisher};
use judge_relay::actors::upkeep::retention_sweeper;
use judge_relay_protocol::Destination;
use judge_relay_store::events::{event_log, own_events};
use redis::AsyncCommands;

use super::{deliver, delivered, entries, events};
use crate::harness::app::TestApp;
use crate::harness::database::{connect, rows};
use crate::harness::engine::PATIENCE;
use crate::recovery::stored_notices;

#[actix::test]
async fn an_entry_has_the_exact_payload_and_the_other_stream_stays_empty() {
    let relay = &TestApp::builder().by_hand().await;
    let payload = r#"{"n": 123456789012345678901234567890.10, "中": "😀"}"#;
    let id = relay.database.row(&format!("select publish('order', 7, 'Paid', '{payload}', 'shop', 3)")).await;
    deliver(relay).await;
    relay.publish().await;
    let fields = ["event_id", "tenant", "aggregate_type", "aggregate_id", "event_type", "schema_version", "payload"];
    assert_eq!(entries(relay, "own-events", &fields).await, [format!("{id}shoporder7Paid3{payload}")]);
    assert!(entries(relay, "events", &[]).await.is_empty());
}

#[actix::test]
async fn replicas_deliver_each_event_once_and_in_order_also_after_a_late_commit() {
    let relay = &TestApp::builder().by_hand().await;
    let engine = relay.engine();
    let other = connect(&relay.database.stores.database_url).await;
    rows(&other, &format!("begin; {}", events("late", 1))).await;
    relay.database.execute(&events("a", 3)).await;
    // One replica is in the middle of forwarding.
    relay.database.execute("begin; select forward_own_events(1)").await;
    assert_eq!(delivered(relay).await, "");
    relay.database.execute("commit").await;
    // Another one has read a batch, and appends it too late.
    event_log_writer::pass(engine, false).await.unwrap();
    let stale = own_events::logged(&engine.pool, None, PATIENCE, 1).await.unwrap();
    assert_eq!(delivered(relay).await, "a1 a2 a3");
    let stale: Vec<_> = stale.iter().map(own_event_publisher::entry).collect();
    assert!(!engine.streams.append_own(None, &stale).await.unwrap());
    rows(&other, "commit").await;
    assert_eq!(delivered(relay).await, "a1 a2 a3 late1");
}

#[actix::test]
async fn what_redis_loses_returns_in_order_and_what_is_trimmed_does_not() {
    let relay = &TestApp::builder().by_hand().await;
    let mut redis = relay.raw_redis().await;
    let key = relay.engine().streams.key(&Destination::OWN_EVENTS);
    let keys = [key.clone(), format!("{key}:cursor")];
    relay.database.execute(&events("a", 1)).await;
    deliver(relay).await;
    for key in &keys {
        redis::cmd("COPY").arg(key).arg(format!("{key}:backup")).exec_async(&mut redis).await.unwrap();
    }
    relay.database.execute(&events("a", 1)).await;
    deliver(relay).await;
    for key in &keys {
        let () = redis.rename(format!("{key}:backup"), key).await.unwrap();
    }
    relay.database.execute(&events("a", 1)).await;
    assert_eq!(delivered(relay).await, "a1 a2 a3", "after a failover to a replica that was behind");
    let () = redis.del(&key).await.unwrap();
    let () = redis.xgroup_create_mkstream(&key, "consumer", "0").await.unwrap();
    assert_eq!(delivered(relay).await, "a1 a2 a3", "after a consumer created the deleted stream");
    relay.flush_redis().await;
    let _: String = redis.xadd(&key, "1-1", &[("expired", "yes")]).await.unwrap();
    retention_sweeper::pass(relay.engine()).await.unwrap();
    relay.database.execute("update event_log set logged_at = '2000-01-01' where position = 1").await;
    assert_eq!(delivered(relay).await, "a2 a3", "after a flush, without what has expired");
    redis::cmd("XTRIM").arg(&key).arg(("MAXLEN", 0)).exec_async(&mut redis).await.unwrap();
    assert_eq!(delivered(relay).await, "");
}

#[actix::test]
async fn no_event_is_skipped_when_postgresql_gives_positions_again() {
    let relay = &TestApp::builder().by_hand().await;
    relay.database.execute(&events("a", 2)).await;
    deliver(relay).await;
    relay.database.execute(&format!("delete from event_log where position = 2; {}", events("b", 2))).await;
    assert_eq!(delivered(relay).await, "a1 a2 a1 b1 b2");
}

#[actix::test]
async fn events_wait_in_the_log_while_the_stream_is_full() {
    let relay = &TestApp::builder().variable("JUDGE_RELAY_OWN_STREAM_BYTES", "50000").by_hand().await;
    relay.database.execute("select publish('order', 'big', 'T', jsonb_build_object('a', repeat('x', 60000)))").await;
    assert_eq!(delivered(relay).await, "big1");
    relay.database.execute(&(events("a", 2) + "select forward_own_events(9); select append_event_log(9, false)")).await;
    let error = own_event_publisher::pass(relay.engine()).await.unwrap_err();
    assert!(error.to_string().contains("JUDGE_RELAY_OWN_STREAM_BYTES"));
    let mut redis = relay.raw_redis().await;
    let key = relay.engine().streams.key(&Destination::OWN_EVENTS);
    redis::cmd("XTRIM").arg(&key).arg(("MAXLEN", 0)).exec_async(&mut redis).await.unwrap();
    assert_eq!(delivered(relay).await, "a1 a2");
}

#[actix::test]
async fn events_that_expire_while_they_wait_are_counted_and_the_others_survive_a_flush() {
    let relay = &TestApp::builder().variable("JUDGE_RELAY_OWN_STREAM_BYTES", "50000").by_hand().await;
    let expire_through = async |position: i64| {
        let age = format!(
            "update event_log set logged_at = now() - interval '1 day' * case when position <= {position} then 15 else 13 end"
        );
        relay.database.execute(&age).await;
        event_log_writer::sweep(relay.engine()).await.unwrap();
        stored_notices(&relay.database).await
    };
    relay.database.execute("select publish('order', 'big', 'T', jsonb_build_object('a', repeat('x', 60000)))").await;
    assert_eq!(delivered(relay).await, "big1");
    relay.database.execute(&(events("a", 4) + "select forward_own_events(9); select append_event_log(9, false)")).await;
    own_event_publisher::pass(relay.engine()).await.unwrap_err();
    assert_eq!(expire_through(1).await, [], "that event is in the stream");
    let earlier = expire_through(2).await.remove(0);
    let [notice] = &expire_through(4).await[..] else { panic!("not one notice") };
    assert_eq!((notice.code.as_str(), notice.urgent), ("own_events_expired", true));
    assert!(notice.text.ends_with("events skipped: 3"), "{}", notice.text);
    let id = |advice: &str| advice.split("acknowledge ").nth(1).map(str::to_owned);
    assert_ne!(id(&earlier.advice), id(&notice.advice), "acknowledging the shorter period must not clear this one");
    relay.flush_redis().await;
    assert_eq!(delivered(relay).await, "a4");
}

#[actix::test]
async fn the_log_needs_neither_the_stream_nor_the_table_of_own_events() {
    let relay = &TestApp::builder().variable("JUDGE_RELAY_OWN_STREAM_BYTES", "0").by_hand().await;
    relay.database.execute(&events("a", 1)).await;
    assert_eq!(delivered(relay).await, "");
    relay.database.judged(crate::harness::seed::new_submission("k"), "Accepted").await;
    relay.database.execute("begin; lock own_events").await;
    event_log_writer::pass(relay.engine(), false).await.unwrap();
    assert_eq!(relay.database.row("select count(*) from event_log").await, "2");
    relay.database.execute("commit").await;
    event_log::expire_through(&relay.database.pool, i64::MAX).await.unwrap();
    assert_eq!(stored_notices(&relay.database).await, [], "no event was waiting for the stream");
}
