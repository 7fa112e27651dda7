//! Commands to Redis that were dropped while they were in progress: the next one on the connection gets its own answer.

use std::time::Duration;

use judge_relay_protocol::Destination;
use judge_relay_stream::{StreamOptions, Streams};

use crate::harness::app::TestApp;
use crate::harness::sweep::polled;

#[actix::test]
#[ignore = "slow"]
async fn after_a_command_that_was_dropped_the_next_one_gets_its_own_answer() {
    let relay = &TestApp::builder().by_hand().await;
    let options = StreamOptions {
        prefix: relay.engine().config.redis_prefix.clone(),
        // One connection, so that the next who asks gets the one that was left.
        size: 1,
        connect_limit: Duration::from_secs(10),
        response_limit: Duration::from_secs(10),
    };
    let streams = Streams::new(relay.engine().config.redis_url.expose(), &options).unwrap();
    for number in 0..20 {
        relay.submit(&format!("// verdict: ac {number}")).await;
    }
    relay.publish().await;
    let entries = relay.entries("judge:default").await.len();
    let lane = [Destination::of_lane("default")];
    let empty = [Destination::of_lane("contest")];
    let mut dropped = 0;
    for round in 0..300 {
        // Different commands with different answers, dropped after the first, second or third wait.
        let polls = round % 4 + 1;
        dropped += usize::from(match round % 3 {
            0 => polled(streams.lengths(&lane), polls).await.is_none(),
            1 => polled(streams.missing(&Destination::EVENTS), polls).await.is_none(),
            _ => polled(streams.pending(&Destination::of_lane("default"), "-", 10), polls).await.is_none(),
        });
        assert_eq!(streams.lengths(&empty).await.unwrap(), [0], "round {round}");
        assert_eq!(streams.lengths(&lane).await.unwrap(), [entries], "round {round}");
        let absent =
            streams.present(&Destination::of_lane("default"), &[("1-1", uuid::Uuid::nil())], None).await.unwrap();
        assert_eq!(absent, [false], "round {round}");
    }
    assert!(dropped > 50, "only {dropped} were dropped under way");
    relay.run_until_settled().await;
}
