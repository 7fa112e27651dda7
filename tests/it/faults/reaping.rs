//! What other reapers got wrong: one entry at a time, one entry as several dead letters.

use judge_relay_protocol::Destination;
use judge_relay_stream::GROUP;

use crate::harness::app::{ByHand, TestApp};

const LANE: &Destination = &Destination::from_static("judge:default");
const DEAD: &str = "somebody who died";

/// Unreadable entries that are pending under a dead consumer.
async fn unreadable(relay: &TestApp<ByHand>, number: usize) {
    let mut redis = relay.raw_redis().await;
    let key = relay.engine().streams.key(LANE);
    let mut commands = redis::pipe();
    for _ in 0..number {
        commands.cmd("XADD").arg(&key).arg("*").arg("schema_version").arg("one").ignore();
    }
    let read = ["GROUP", GROUP, DEAD, "COUNT", "1000", "STREAMS", &key, ">"];
    commands.cmd("XREADGROUP").arg(&read).ignore();
    let _: () = commands.query_async(&mut redis).await.unwrap();
}

async fn pending(relay: &TestApp<ByHand>) -> usize {
    relay.engine().streams.pending(LANE, "-", 1_000).await.unwrap().len()
}

#[actix::test]
async fn one_pass_scans_the_whole_pending_list_page_by_page() {
    let relay = &TestApp::builder().by_hand().await;
    unreadable(relay, 250).await;
    assert_eq!(pending(relay).await, 250);
    // Their bodies are gone, so that each of them is only dropped from the list.
    let mut redis = relay.raw_redis().await;
    let trim = [&relay.engine().streams.key(LANE), "MAXLEN", "0"];
    let _: usize = redis::cmd("XTRIM").arg(&trim).query_async(&mut redis).await.unwrap();
    relay.reap().await;
    assert_eq!(pending(relay).await, 0);
}

#[actix::test]
async fn an_entry_that_was_dead_lettered_and_not_acked_stays_one_dead_letter() {
    const DEAD_LETTERS: &str = "select count(*), count(distinct stream_id) from dead_letters";
    let relay = &TestApp::builder().by_hand().await;
    unreadable(relay, 3).await;
    // A reaper that dies between the dead letter and the ack leaves an unacknowledged copy.
    let mut redis = relay.raw_redis().await;
    let key = relay.engine().streams.key(LANE);
    let copy = format!("{key}:copy");
    let _: bool = redis::cmd("COPY").arg(&key).arg(&copy).query_async(&mut redis).await.unwrap();
    relay.reap().await;
    assert_eq!((pending(relay).await, relay.database.row(DEAD_LETTERS).await), (0, "3 3".to_owned()));
    let _: () = redis::cmd("RENAME").arg(&copy).arg(&key).query_async(&mut redis).await.unwrap();
    assert_eq!(pending(relay).await, 3);
    relay.reap().await;
    assert_eq!((pending(relay).await, relay.database.row(DEAD_LETTERS).await), (0, "3 3".to_owned()));
}
