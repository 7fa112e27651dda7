//! JudgeDispatcher: which lane is read how far.

use super::{hold_judging, let_judging_begin};
use crate::harness::app::TestApp;
use crate::harness::database::{connect, rows};
use crate::harness::engine::with_source;
use crate::harness::wait::until_equal;

#[actix::test]
async fn never_more_than_the_cap_is_at_the_controller() {
    let relay = &mut TestApp::builder().variable("JUDGE_RELAY_IN_FLIGHT_CAP", "5").by_hand().await;
    hold_judging(relay);
    for _ in 0..30 {
        relay.submit("// verdict: ac").await;
    }
    relay.publish().await;
    // A second pass comes before the first one's attempts can begin.
    relay.database.execute("begin; select id from submissions for update").await;
    let mut first = Box::pin(relay.process.dispatcher_state.pass());
    let begins = "select count(*) from pg_stat_activity where wait_event_type = 'Lock'
                  and query like '%for no key update%' and datname = current_database()";
    let other = connect(&relay.database.stores.database_url).await;
    tokio::select! {
        _ = &mut first => panic!("its rows are locked"),
        () = until_equal(begins, ["1"], async || rows(&other, begins).await) => {}
    }
    let second = relay.process.dispatcher_state.pass().await.unwrap();
    relay.database.execute("commit").await;
    assert_eq!((first.await.unwrap(), second), (5, 0));
    for _ in 0..3 {
        relay.publish().await;
        relay.process.dispatcher_state.pass().await.unwrap();
    }
    assert_eq!(relay.posts(), 5);
    // A restarted dispatcher knows only what PostgreSQL says.
    relay.restart_actors().await;
    relay.process.dispatcher_state.pass().await.unwrap();
    assert_eq!(relay.posts(), 5);
    let_judging_begin(relay).await;
    relay.run_until_settled().await;
    assert_eq!(relay.posts(), 30);
}

#[actix::test]
async fn a_lane_with_a_cap_of_its_own_keeps_to_it_and_the_reserve_of_another_stays_free() {
    let relay = &TestApp::builder().variable("JUDGE_RELAY_IN_FLIGHT_CAP", "10").by_hand().await;
    hold_judging(relay);
    relay.database.execute("update lanes set in_flight_cap = 2 where name = 'rejudge'").await;
    relay.database.execute("update lanes set reserve = 4 where name = 'contest'").await;
    for lane in ["rejudge", "default"] {
        for _ in 0..12 {
            let mut item = with_source("// verdict: ac");
            item.lane = lane.to_owned();
            relay.submit_item(item).await;
        }
    }
    relay.publish().await;
    for _ in 0..4 {
        relay.process.dispatcher_state.pass().await.unwrap();
    }
    let sent = "select s.lane, count(*) from judge_attempts a join submissions s on s.id = a.submission_id
                group by 1 order by 1";
    let rows = relay.database.rows(sent).await;
    let count = |lane: &str| -> u32 {
        rows.iter().find_map(|row| row.strip_prefix(lane)?.trim().parse().ok()).unwrap_or_default()
    };
    assert_eq!((count("default") + count("rejudge"), count("rejudge") <= 2), (6, true), "{rows:?}");
    let mut item = with_source("// verdict: ac");
    item.lane = "contest".to_owned();
    relay.submit_item(item).await;
    relay.publish().await;
    relay.process.dispatcher_state.pass().await.unwrap();
    assert!(relay.database.rows(sent).await.contains(&"contest 1".to_owned()), "its reserve was kept");
    let_judging_begin(relay).await;
    relay.run_until_settled().await;
}

#[actix::test]
async fn contest_goes_before_default_before_rejudge_and_nobody_starves() {
    let relay = &TestApp::builder().variable("JUDGE_RELAY_CONTROLLER_CONCURRENCY", "13").by_hand().await;
    hold_judging(relay);
    for lane in ["rejudge", "default", "contest"] {
        for _ in 0..20 {
            let mut item = with_source("// verdict: ac");
            item.lane = lane.to_owned();
            relay.submit_item(item).await;
        }
    }
    relay.publish().await;
    assert_eq!(relay.process.dispatcher_state.pass().await.unwrap(), 13);
    let sent = "select count(*) filter (where lane = 'contest') > count(*) filter (where lane = 'default'),
                       count(*) filter (where lane = 'default') > count(*) filter (where lane = 'rejudge'),
                       count(*) filter (where lane = 'rejudge') > 0
                from submissions where state = 'judging'";
    assert_eq!(relay.database.row(sent).await, "t t t");
    let_judging_begin(relay).await;
    relay.run_until_settled().await;
}

#[actix::test]
async fn with_a_single_permit_a_lane_that_waits_alone_is_served_although_others_come_before_it() {
    let relay = &TestApp::builder().variable("JUDGE_RELAY_CONTROLLER_CONCURRENCY", "1").by_hand().await;
    let mut item = with_source("// verdict: ac");
    item.lane = "rejudge".to_owned();
    relay.submit_item(item).await;
    relay.publish().await;
    assert_eq!(relay.process.dispatcher_state.pass().await.unwrap(), 1);
    relay.run_until_settled().await;
}

#[actix::test]
#[ignore = "slow"]
async fn room_that_comes_one_by_one_is_shared_by_weight() {
    let relay = &TestApp::builder().variable("JUDGE_RELAY_CONTROLLER_CONCURRENCY", "1").by_hand().await;
    for lane in ["contest", "default", "rejudge"] {
        for _ in 0..14 {
            let mut item = with_source("// verdict: ac");
            item.lane = lane.to_owned();
            relay.submit_item(item).await;
        }
    }
    relay.publish().await;
    for _ in 0..13 {
        assert_eq!(relay.process.dispatcher_state.pass().await.unwrap(), 1);
    }
    let sent = "select lane, count(*) from judge_attempts a join submissions s on s.id = a.submission_id
                group by 1 order by 1";
    assert_eq!(relay.database.rows(sent).await, ["contest 8", "default 4", "rejudge 1"]);
    relay.run_until_settled().await;
}

#[actix::test]
async fn an_attempt_past_its_deadline_takes_no_place_of_the_cap() {
    let relay = &mut TestApp::builder().variable("JUDGE_RELAY_IN_FLIGHT_CAP", "2").by_hand().await;
    relay.fake().set(|s| s.judge_updates = false);
    for _ in 0..2 {
        relay.send("// verdict: never").await;
    }
    let waiting = relay.send("// verdict: ac").await;
    assert_eq!(relay.standing(waiting).await, "pending 0 ∅", "the cap is spent");
    // Whoever holds the places died or forgot them: nobody ends these attempts here.
    relay.deadlines_pass(false).await;
    relay.process.dispatcher_state = relay.process.fresh_dispatcher_state();
    relay.dispatch().await;
    relay.until(&format!("select state from submissions where id = '{}'", waiting.0), "judged").await;
    let live = "select count(*) from judge_attempts where state = 'accepted'";
    assert_eq!(relay.database.row(live).await, "2");
}
