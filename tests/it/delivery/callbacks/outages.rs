//! The callback endpoint: what is stored before the answer while a store is away.

use std::time::Duration;

use judge_relay::actors::delivery::callback_verifier::TimeLimits;
use judge_relay_protocol::{CallbackKind, Destination};

use super::{accepted, at_controller, deliver, post};
use crate::harness::app::TestApp;
use crate::harness::process::{GENEROUS_TIMEOUTS, Timer};

#[actix::test]
async fn while_the_submission_is_locked_nothing_is_answered_as_applied() {
    let relay = &TestApp::builder().short_timers(&[Timer::RedisConnect, Timer::Apply]).by_hand().await;
    let (id, url) = at_controller(relay).await;
    relay.redis.cut();
    relay.database.execute("begin; select id from submissions for update").await;
    assert_eq!(post(&url, accepted()).await.0, 503, "neither committed nor kept");
    relay.database.execute("commit").await;
    relay.redis.restore();
    deliver(&url, &accepted()).await;
    relay.run_until_settled().await;
    assert_eq!(relay.standing(id).await, "judged 1 accepted");
}

#[actix::test]
async fn with_postgresql_away_a_finish_waits_in_redis_and_is_applied_when_it_is_back() {
    for hangs in [false, true] {
        let relay = &TestApp::builder().short_timers(&[Timer::PostgresConnect, Timer::Apply]).by_hand().await;
        let (id, url) = at_controller(relay).await;
        if hangs {
            relay.postgresql.hang()
        } else {
            relay.postgresql.cut()
        }
        assert_eq!(post(&url, accepted()).await.0, 200);
        assert_eq!(relay.engine().streams.depth(&Destination::RESULTS).await.unwrap().length, 1);
        assert_eq!(relay.standing(id).await, "judging 1 ∅");
        relay.postgresql.restore();
        // Only the applier's own loop applies it: a second reader of the same pending list would repeat work in flight.
        relay.until("select via, disposition from results", "stream applied").await;
        assert_eq!(relay.standing(id).await, "judged 1 accepted");
        assert_eq!(
            relay.database.row("select duplicate_count from judge_attempts").await,
            "0",
            "what was kept in Redis is not applied from memory, too"
        );
        relay.run_until_settled().await;
    }
}

#[actix::test]
async fn with_redis_silent_a_finish_is_applied_as_soon_as_it_comes() {
    // Generous timeouts keep their proportions: a finish that waited for Redis would still miss its limit.
    let relay = &TestApp::builder().by_hand().await;
    let mut urls = Vec::new();
    for _ in 0..12 {
        urls.push(at_controller(relay).await.1);
    }
    relay.redis.hang();
    // One by one over some seconds: the look for what waits in Redis comes twice a second, and then gets no answer.
    let mut ticks = tokio::time::interval(Duration::from_millis(250));
    for url in urls {
        ticks.tick().await;
        assert_eq!(post(&url, accepted()).await.0, 200);
    }
    assert_eq!(relay.database.row("select count(*) from results where via = 'callback'").await, "12");
    relay.redis.restore();
    relay.run_until_settled().await;
}

#[actix::test]
async fn the_timeout_factor_gives_a_finish_longer() {
    let builder = TestApp::builder().variables(&[GENEROUS_TIMEOUTS]);
    let relay = &builder.short_timers(&[Timer::Apply, Timer::Buffer]).by_hand().await;
    let limit = TimeLimits::of(&relay.engine().config).answer(0);
    assert!(limit > Duration::from_secs(7), "{limit:?} is less than ten times Redis's 700 ms");
    assert!(limit < Duration::from_secs(10), "the controller gives up after ten seconds, not {limit:?}");
}

#[actix::test]
async fn with_both_stores_away_the_controller_is_asked_to_retry() {
    let relay = &TestApp::builder().short_timers(&Timer::ALL).by_hand().await;
    let (id, url) = at_controller(relay).await;
    relay.postgresql.hang();
    relay.redis.hang();
    let (status, _) = post(&url, accepted()).await;
    assert_eq!(status, 503);
    let limit = TimeLimits::of(&relay.engine().config).answer(accepted().len());
    assert!(limit < Duration::from_secs(10), "the controller gives up after ten seconds, not {limit:?}");
    relay.postgresql.restore();
    relay.redis.restore();
    relay.until("select count(*) from results", "0").await;
    assert_eq!(relay.standing(id).await, "judging 1 ∅");
    deliver(&url, &accepted()).await;
    relay.run_until_settled().await;
    assert_eq!(relay.standing(id).await, "judged 1 accepted");
}

#[actix::test]
async fn a_results_stream_that_is_full_or_missing_takes_nothing_and_says_so() {
    let relay = &TestApp::builder()
        .variable("JUDGE_RELAY_SPILL_MAX", "1")
        .short_timers(&[Timer::PostgresConnect])
        .by_hand()
        .await;
    let (_, first) = at_controller(relay).await;
    let (_, second) = at_controller(relay).await;
    relay.postgresql.cut();
    assert_eq!(post(&first, accepted()).await.0, 200);
    assert_eq!(post(&second, accepted()).await.0, 503, "full");
    relay.flush_redis().await;
    assert_eq!(post(&first, accepted()).await.0, 503, "missing");
    relay.postgresql.restore();
    relay.reconcile().await;
    for url in [first, second] {
        deliver(&url, &accepted()).await;
    }
    relay.run_until_settled().await;
}

#[actix::test]
async fn with_postgresql_away_updates_are_taken_and_the_newest_is_not_in_front_of_anything() {
    let relay = &TestApp::builder().short_timers(&[Timer::PostgresConnect]).by_hand().await;
    let (id, finish) = at_controller(relay).await;
    let update = relay.callback_url(id, CallbackKind::Update).await;
    relay.postgresql.cut();
    for state in ["preparing", "judging"] {
        assert_eq!(post(&update, format!(r#"{{"state":"{state}"}}"#)).await.0, 200);
    }
    relay.postgresql.restore();
    deliver(&finish, &accepted()).await;
    relay.run_until_settled().await;
    assert_eq!(relay.standing(id).await, "judged 1 accepted");
}
