//! OutboxPoller: what is claimed, what is not, and what a claim that comes to nothing leaves behind.

use judge_relay::actors::delivery::stream_publisher::{Resources, publish};
use judge_relay::actors::{Engine, PublishBatch, PublishReport};
use judge_relay_protocol::Destination;
use judge_relay_store::delivery::outbox;
use judge_relay_supervision::Progress;
use tokio::time::Instant;

use crate::harness::app::{ByHand, TestApp};
use crate::harness::engine::with_source;
use crate::harness::process::Timer;
use crate::harness::sweep::{cut_points, polled};

const UNPUBLISHED: &str =
    "select count(*), count(claimed_by), sum(attempt_count) from outbox_events where published_at is null";

async fn submit_to(relay: &TestApp<ByHand>, lane: &str, user: &str) {
    let mut item = with_source("// verdict: ac");
    item.lane = lane.to_owned();
    item.user_id = user.to_owned();
    relay.submit_item(item).await;
}

async fn lengths(relay: &TestApp<ByHand>) -> Vec<usize> {
    let lanes = ["contest", "default", "rejudge"].map(Destination::of_lane);
    relay.engine().streams.lengths(&lanes).await.unwrap()
}

#[actix::test]
async fn a_pass_leases_what_is_due_and_publishes_it_and_the_next_one_finds_nothing() {
    let relay = &TestApp::builder().by_hand().await;
    for lane in ["contest", "default", "rejudge"] {
        submit_to(relay, lane, "user").await;
    }
    relay.publish().await;
    assert_eq!(lengths(relay).await, [1, 1, 1]);
    let rows = "select count(published_at), count(claimed_by), count(stream_id), min(claim_fence) from outbox_events";
    assert_eq!(relay.database.row(rows).await, "3 0 3 1");
    relay.publish().await;
    assert_eq!(lengths(relay).await, [1, 1, 1], "nothing is published twice");
}

#[actix::test]
async fn the_poller_pauses_after_a_small_batch_but_not_after_a_lone_row() {
    let relay = &TestApp::builder().by_hand().await;
    submit_to(relay, "default", "user").await;
    assert_eq!(relay.process.poller_pass().await.unwrap(), Progress::Idle);
    assert_eq!(lengths(relay).await, [0, 1, 0]);
    for user in ["one", "another"] {
        submit_to(relay, "default", user).await;
    }
    assert!(matches!(relay.process.poller_pass().await.unwrap(), Progress::Little(_)));
}

#[actix::test]
#[ignore = "slow"]
async fn a_stream_holds_no_more_than_the_cap() {
    let relay = &TestApp::builder().variable("JUDGE_RELAY_IN_FLIGHT_CAP", "16").by_hand().await;
    for _ in 0..40 {
        submit_to(relay, "default", "many").await;
    }
    for _ in 0..5 {
        relay.publish().await;
    }
    assert_eq!(lengths(relay).await, [0, 16, 0]);
    relay.run_until_settled().await;
}

#[actix::test]
async fn a_paused_lane_is_neither_claimed_nor_dispatched_and_goes_on_when_it_is_resumed() {
    let relay = &mut TestApp::builder().by_hand().await;
    submit_to(relay, "default", "user").await;
    relay.publish().await;
    submit_to(relay, "default", "user").await;
    relay.database.execute("update lanes set paused = true where name = 'default'").await;
    submit_to(relay, "contest", "user").await;
    relay.publish().await;
    assert_eq!(relay.dispatch().await, 1, "the contest lane goes on");
    assert_eq!(lengths(relay).await, [0, 1, 0], "one entry lies in the paused lane's stream, one row in its backlog");
    relay.database.execute("update lanes set paused = false").await;
    relay.process.dispatcher_state = relay.process.fresh_dispatcher_state();
    relay.run_until_settled().await;
}

#[actix::test]
async fn what_comes_after_a_rest_goes_at_once_but_not_into_a_lane_that_was_paused_meanwhile() {
    let relay = &TestApp::builder().by_hand().await;
    // Nothing to be done: what the streams had room for is remembered.
    relay.publish().await;
    relay.database.execute("update lanes set paused = true where name = 'default'").await;
    for lane in ["contest", "default"] {
        submit_to(relay, lane, "user").await;
    }
    relay.publish().await;
    assert_eq!(lengths(relay).await, [1, 0, 0]);
    relay.database.execute("update lanes set paused = false").await;
    relay.publish().await;
    assert_eq!(lengths(relay).await, [1, 1, 0]);
}

#[actix::test]
async fn it_is_no_error_that_all_lanes_are_paused() {
    let relay = &TestApp::builder().by_hand().await;
    submit_to(relay, "default", "user").await;
    relay.database.execute("update lanes set paused = true").await;
    relay.publish().await;
    assert_eq!(lengths(relay).await, [0, 0, 0]);
    assert_eq!(relay.database.row(UNPUBLISHED).await, "1 0 0");
}

#[actix::test]
async fn what_events_leased_is_published_although_redis_keeps_the_lanes_from_being_claimed() {
    let relay = &TestApp::builder().short_timers(&[Timer::RedisConnect]).by_hand().await;
    let id = relay.send("// verdict: wa").await;
    relay.until(&format!("select state from submissions where id = '{}'", id.0), "judged").await;
    submit_to(relay, "default", "user").await;
    relay.redis.cut();
    let failed = relay.process.poller_pass().await;
    assert!(failed.is_err());
    relay.redis.restore();
    assert_eq!(relay.database.row("select count(*) from outbox_events where quarantined_at is not null").await, "0");
    relay.run_until_settled().await;
}

#[actix::test]
async fn with_postgresql_cut_a_pass_is_an_error_and_nothing_is_lost_or_counted() {
    let relay = &TestApp::builder().short_timers(&[Timer::PostgresConnect]).by_hand().await;
    submit_to(relay, "default", "user").await;
    relay.postgresql.cut();
    assert!(relay.process.poller_pass().await.is_err());
    assert_eq!(relay.database.row(UNPUBLISHED).await, "1 0 0");
    relay.postgresql.restore();
    relay.run_until_settled().await;
}

#[actix::test]
async fn a_dead_process_s_lease_runs_out_and_its_late_mark_changes_nothing() {
    let relay = &mut TestApp::builder().by_hand().await;
    submit_to(relay, "default", "user").await;
    let lane = [(Destination::of_lane("default"), 10)];
    let lease = relay.engine().config.pace.lease;
    let old = outbox::claim_lanes(&relay.engine().pool, relay.engine().instance, lease, &lane).await.unwrap();
    relay.die().await;
    relay.publish().await;
    assert_eq!(lengths(relay).await, [0, 0, 0], "the lease holds, whoever has it");
    relay.time_passes().await;
    relay.publish().await;
    assert_eq!(relay.database.row("select claim_fence, stream_id is not null from outbox_events").await, "2 t");
    let before = relay.database.row("select stream_id from outbox_events").await;
    let late = outbox::Published { event_id: old[0].event_id, fence: old[0].fence, stream_id: "9-9".to_owned() };
    assert_eq!(outbox::mark_published(&relay.engine().pool, &[late]).await.unwrap(), 0);
    assert_eq!(relay.database.row("select stream_id from outbox_events").await, before);
}

/// A pass of poller and publisher as one future, so that both can be cut.
async fn claim_and_publish(engine: &Engine) -> PublishReport {
    let lease = engine.config.pace.lease;
    let claimed_at = Instant::now();
    let lanes = [(Destination::of_lane("default"), 10)];
    let mut rows = outbox::claim_lanes(&engine.pool, engine.instance, lease, &lanes).await.unwrap();
    rows.extend(outbox::claim_events(&engine.pool, engine.instance, lease, 10).await.unwrap());
    publish(&Resources::of(engine), PublishBatch { rows, claimed_at, lease }).await
}

#[actix::test]
async fn a_crash_at_any_await_between_claim_and_mark_loses_nothing_and_judges_nothing_twice() {
    let relay = &TestApp::builder().by_hand().await;
    relay.run_until_settled().await;
    for polls in cut_points() {
        // One row for a lane, and the event of a verdict.
        relay.send("// verdict: ac").await;
        relay.until("select count(*) from submissions where state <> 'judged'", "0").await;
        relay.submit("// verdict: wa").await;
        let done = polled(claim_and_publish(&relay.process.engine), polls).await;
        relay.run_until_settled().await;
        if done.is_some() {
            assert!(polls > 3, "the sweep cut nothing");
            break;
        }
    }
    assert_eq!(
        relay.database.row("select count(*) - (select count(*) from submissions) from judge_attempts").await,
        "0"
    );
}

#[actix::test]
#[ignore = "slow"]
async fn a_crash_at_any_await_of_the_poller_alone_loses_nothing() {
    let relay = &TestApp::builder().by_hand().await;
    relay.run_until_settled().await;
    for polls in cut_points() {
        let jobs = relay.jobs();
        let id = relay.submit("// verdict: wa").await;
        let done = polled(relay.process.poller_pass(), polls).await;
        relay.run_until_settled().await;
        assert_eq!(relay.standing(id).await, "judged 1 wrong_answer", "after {polls} polls");
        assert_eq!(relay.jobs(), jobs + 1, "after {polls} polls");
        if done.is_some() {
            break;
        }
    }
    assert!(relay.jobs() > 1, "no pass was cut");
    let events = relay.engine().streams.depth(&Destination::EVENTS).await.unwrap().length;
    assert_eq!(events, relay.jobs(), "each verdict has one event");
}

#[actix::test]
async fn with_a_batch_of_one_no_lane_is_starved_by_an_empty_one_nor_by_a_full_one() {
    let relay = &TestApp::builder().variable("JUDGE_RELAY_BATCH", "1").by_hand().await;
    submit_to(relay, "rejudge", "user").await;
    relay.publish().await;
    assert_eq!(lengths(relay).await, [0, 0, 1], "the windows of the others have room, and nothing waits for it");
    for lane in ["contest", "default", "rejudge"] {
        for _ in 0..14 {
            submit_to(relay, lane, "user").await;
        }
    }
    for _ in 0..13 {
        relay.publish().await;
    }
    assert_eq!(lengths(relay).await, [8, 4, 2], "by weight, whichever of them begins");
}

#[actix::test]
async fn one_pass_fills_its_batch_from_whichever_lane_has_something() {
    let relay = &TestApp::builder().variable("JUDGE_RELAY_BATCH", "13").by_hand().await;
    for _ in 0..20 {
        submit_to(relay, "rejudge", "user").await;
    }
    submit_to(relay, "contest", "user").await;
    relay.publish().await;
    assert_eq!(lengths(relay).await, [1, 0, 12]);
}
