//! Two processes at the same work.

use std::sync::Arc;

use judge_relay::actors::delivery::judge_dispatcher::DispatcherState;
use judge_relay::actors::delivery::stream_publisher::publish;
use judge_relay::actors::{Engine, PublishBatch};
use judge_relay_protocol::Destination;
use judge_relay_store::delivery::outbox;
use tokio::time::Instant;
use uuid::Uuid;

use super::waiting;
use crate::harness::app::TestApp;
use crate::harness::process::{controller, reborn};
use crate::harness::wait::Wait;

#[actix::test]
async fn two_processes_read_one_stream_and_post_each_submission_once() {
    const COUNT: usize = 120;
    let relay = &TestApp::builder().by_hand().await;
    for _ in 0..COUNT {
        relay.submit("// verdict: ac").await;
    }
    let wait = Wait::new();
    while waiting(&relay.database).await != "0" {
        relay.publish().await;
        wait.pause(format!("{} rows wait", waiting(&relay.database).await)).await;
    }
    let replica = reborn(relay.engine(), Uuid::new_v4());
    let other = DispatcherState::new(Arc::clone(&replica), controller(&replica));
    let mut handled = (0, 0);
    loop {
        let (one, two) = tokio::join!(relay.process.dispatcher_state.pass(), other.pass());
        let one = one.unwrap();
        let two = two.unwrap();
        handled = (handled.0 + one, handled.1 + two);
        if one + two == 0 {
            break;
        }
    }
    assert_eq!(handled.0 + handled.1, COUNT);
    assert!(handled.0 > 0 && handled.1 > 0, "both have worked: {handled:?}");
    assert_eq!((relay.posts(), relay.jobs()), (COUNT as u64, COUNT as u64));
    relay.run_until_settled().await;
    let attempts = "select count(*), count(distinct submission_id), count(distinct instance_id) from judge_attempts";
    assert_eq!(relay.database.row(attempts).await, format!("{COUNT} {COUNT} 2"));
}

async fn claim(engine: &Engine) -> PublishBatch {
    let claimed_at = Instant::now();
    let lane = [(Destination::of_lane("default"), 100)];
    let lease = engine.config.pace.lease;
    let rows = outbox::claim_lanes(&engine.pool, engine.instance, lease, &lane).await.unwrap();
    PublishBatch { rows, claimed_at, lease }
}

#[actix::test]
async fn a_process_that_was_paused_beyond_its_lease_overwrites_nothing_of_its_successors() {
    let relay = &TestApp::builder().by_hand().await;
    for _ in 0..5 {
        relay.submit("// verdict: ac").await;
    }
    let paused = claim(relay.engine()).await;
    relay.time_passes().await;
    let successor = reborn(relay.engine(), Uuid::new_v4());
    let batch = claim(&successor).await;
    assert_eq!(publish(&successor, batch).await.published, 5);
    let rows = "select event_id, claim_fence, published_at, stream_id, available_at from outbox_events order by 1";
    let before = relay.database.rows(rows).await;
    // It continues as if nothing had happened: its clock was stopped, too, so that it believes in its lease.
    let report = publish(relay.engine(), paused).await;
    assert_eq!(report.published, 0, "{report:?}");
    assert_eq!(relay.database.rows(rows).await, before);
    assert_eq!(relay.entries("judge:default").await.len(), 5, "recognised, not appended again");
    relay.run_until_settled().await;
    assert_eq!(relay.jobs(), 5);
}

#[actix::test]
async fn an_owner_that_lost_its_rows_releases_and_quarantines_nothing() {
    let relay = &TestApp::builder().by_hand().await;
    relay.submit("// verdict: ac").await;
    let old = claim(relay.engine()).await;
    relay.time_passes().await;
    let successor = reborn(relay.engine(), Uuid::new_v4());
    assert_eq!(claim(&successor).await.rows.len(), 1);
    let row = "select claimed_by, claim_fence, quarantined_at, last_error, claim_until > clock_timestamp() from outbox_events";
    let before = relay.database.row(row).await;
    for is_poison in [false, true] {
        let late = outbox::Unpublished {
            event_id: old.rows[0].event_id,
            fence: old.rows[0].fence,
            error: "too late".to_owned(),
            is_poison,
        };
        let released = outbox::release(&relay.engine().pool, &[late], std::time::Duration::ZERO).await.unwrap();
        assert_eq!(released, 0);
    }
    assert_eq!(outbox::release_all(&relay.engine().pool, relay.engine().instance).await.unwrap(), 0);
    assert_eq!(relay.database.row(row).await, before);
}
