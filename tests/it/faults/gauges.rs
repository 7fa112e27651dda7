//! Gauges as other systems got them wrong: one queue of several, the idle time for the age, sums over replicas.
//! What is shown when a store is away is the collector's own test.

use judge_relay::actors::operator::gauge_collector::collect;
use judge_relay_base::telemetry::Metrics;
use uuid::Uuid;

use crate::harness::app::{ByHand, TestApp};
use crate::harness::process::reborn;

async fn shown(relay: &TestApp<ByHand>) -> Metrics {
    let metrics = Metrics::fresh();
    collect(relay.engine(), &metrics).await.unwrap();
    metrics
}

#[actix::test]
async fn every_process_shows_the_same_numbers_of_tables_and_streams() {
    let relay = &TestApp::builder().by_hand().await;
    for _ in 0..3 {
        relay.submit("// verdict: ac").await;
    }
    let other = Metrics::fresh();
    collect(&reborn(relay.engine(), Uuid::new_v4()), &other).await.unwrap();
    for metrics in [shown(relay).await, other] {
        assert_eq!(metrics.outbox_pending.with_label_values(&["judge:default"]).get(), 3);
        assert_eq!(metrics.submissions_open.with_label_values(&["pending"]).get(), 3);
    }
}
