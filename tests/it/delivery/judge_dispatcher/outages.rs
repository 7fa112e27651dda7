//! JudgeDispatcher: outages and crashes, at every await.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::poll_immediate;
use judge_relay::actors::Engine;
use judge_relay::actors::delivery::judge_dispatcher::DispatcherState;
use judge_relay_fake_controller::{LoseAnswer, When};
use judge_relay_protocol::Destination;

use super::{ATTEMPTS, hold_judging, let_judging_begin, settles_as};
use crate::harness::app::TestApp;
use crate::harness::database::{connect, pool, rows, until};
use crate::harness::engine::PATIENCE;
use crate::harness::process::{Timer, controller};
use crate::harness::sweep::{cut_points, polled};
use crate::harness::wait::{Wait, until_equal};

#[actix::test]
async fn a_process_that_dies_while_it_sends_leaves_an_entry_that_another_one_takes_over() {
    let relay = &mut TestApp::builder().by_hand().await;
    hold_judging(relay);
    relay.fake().set(|s| s.create_lose_answer = When::Next(1).with(LoseAnswer::Hang));
    let id = relay.submit("// verdict: ac").await;
    relay.publish().await;
    // The POST is in progress when the process ends.
    let mut pass = Box::pin(relay.process.dispatcher_state.pass());
    tokio::select! {
        _ = &mut pass => panic!("the answer never comes"),
        () = until_equal("jobs", 1, async || relay.jobs()) => {}
    }
    drop(pass);
    assert_eq!(relay.database.row(ATTEMPTS).await, "sending ∅ ∅");
    relay.die().await;
    relay.reap().await;
    assert_eq!(relay.database.rows(ATTEMPTS).await, ["closed sender_died ∅", "accepted ∅ 201"]);
    let used = format!("select attempts_used, rescues_used from submissions where id = '{}'", id.0);
    assert_eq!(relay.database.row(&used).await, "1 1", "a rescue, not an attempt");
    let_judging_begin(relay).await;
    settles_as(relay, id, "judged 1 accepted").await;
    assert_eq!(relay.jobs(), 2, "the controller may judge it twice");
}

#[actix::test]
async fn restarted_actors_find_their_own_entry_again() {
    let relay = &mut TestApp::builder().by_hand().await;
    let id = relay.submit("// verdict: ac").await;
    relay.publish().await;
    let consumer = relay.engine().consumer();
    let read = relay.engine().streams.read_new(&consumer, &[(Destination::of_lane("default"), 10)]).await.unwrap();
    assert_eq!(read.len(), 1);
    relay.restart_actors().await;
    assert_eq!(relay.dispatch().await, 1);
    settles_as(relay, id, "judged 1 accepted").await;
}

#[actix::test]
async fn an_entry_that_fails_during_a_reread_is_read_again_at_once() {
    let relay = &TestApp::builder().short_timers(&[Timer::PostgresConnect]).by_hand().await;
    // The lanes are known for a moment.
    assert_eq!(relay.dispatch().await, 0);
    let id = relay.submit("// verdict: ac").await;
    relay.publish().await;
    relay.postgresql.cut();
    let mut failing = Box::pin(relay.process.dispatcher_state.pass());
    while poll_immediate(&mut failing).await.is_none() {
        // Other batches continue, and look into the own pending list.
        drop(relay.process.dispatcher_state.pass().await);
        tokio::time::sleep(Duration::from_millis(1)).await;
    }
    relay.postgresql.restore();
    let wait = Wait::new();
    while relay.jobs() == 0 {
        // Until connections are made again.
        drop(relay.process.dispatcher_state.pass().await);
        wait.pause("it lies in the pending list and nobody looks").await;
    }
    settles_as(relay, id, "judged 1 accepted").await;
}

#[actix::test]
async fn with_postgresql_cut_nothing_is_read_and_nothing_is_burned() {
    let relay = &TestApp::builder().short_timers(&[Timer::PostgresConnect]).by_hand().await;
    let id = relay.submit("// verdict: ac").await;
    relay.publish().await;
    relay.postgresql.cut();
    assert!(relay.process.dispatcher_state.pass().await.is_err());
    let depth = relay.engine().streams.depth(&Destination::of_lane("default")).await.unwrap();
    assert_eq!((depth.length, depth.pending), (1, 0), "not even taken into the hand");
    relay.postgresql.restore();
    settles_as(relay, id, "judged 1 accepted").await;
    assert_eq!(relay.jobs(), 1);
}

#[actix::test]
async fn with_postgresql_gone_during_the_post_its_outcome_is_recorded_later_and_nothing_is_sent_again() {
    let relay = &TestApp::builder().short_timers(&[Timer::PostgresConnect]).by_hand().await;
    hold_judging(relay);
    relay.fake().set(|s| s.create_delay = When::Next(1).with(0.3));
    let id = relay.submit("// verdict: ac").await;
    relay.publish().await;
    let mut pass = Box::pin(relay.process.dispatcher_state.pass());
    let sending = relay.until("select state from judge_attempts", "sending");
    tokio::select! {
        _ = &mut pass => panic!("the answer takes longer"),
        () = sending => {}
    }
    relay.postgresql.cut();
    tokio::select! {
        _ = &mut pass => panic!("nothing is forgotten"),
        created = relay.fake().wait_until(PATIENCE, |journal| journal.counters.created == 1) => created.unwrap(),
    }
    relay.postgresql.restore();
    assert_eq!(pass.await.unwrap(), 1);
    assert_eq!(relay.database.row(ATTEMPTS).await, "accepted ∅ 201");
    let_judging_begin(relay).await;
    settles_as(relay, id, "judged 1 accepted").await;
    assert_eq!(relay.jobs(), 1);
}

#[actix::test]
async fn with_redis_cut_before_the_ack_the_entry_is_met_again_and_needs_nothing() {
    let relay = &TestApp::builder().short_timers(&[Timer::RedisConnect]).by_hand().await;
    hold_judging(relay);
    relay.fake().set(|s| s.create_delay = When::Next(1).with(0.2));
    let id = relay.submit("// verdict: ac").await;
    relay.publish().await;
    let mut pass = Box::pin(relay.process.dispatcher_state.pass());
    tokio::select! {
        _ = &mut pass => panic!("the answer takes longer"),
        () = relay.until("select state from judge_attempts", "sending") => {}
    }
    relay.redis.cut();
    assert_eq!(pass.await.unwrap(), 1);
    relay.redis.restore();
    assert_eq!(relay.engine().streams.depth(&Destination::of_lane("default")).await.unwrap().pending, 1);
    let_judging_begin(relay).await;
    settles_as(relay, id, "judged 1 accepted").await;
    assert_eq!(relay.jobs(), 1);
}

#[actix::test]
async fn a_crash_at_any_await_of_a_dispatch_is_survived_by_the_same_process_and_by_another() {
    let relay = &mut TestApp::builder().by_hand().await;
    relay.send("// verdict: ac").await;
    relay.run_until_settled().await;
    for polls in cut_points() {
        relay.submit("// verdict: ac").await;
        relay.submit("// verdict: wa").await;
        relay.publish().await;
        let done = polled(relay.process.dispatcher_state.pass(), polls).await;
        if polls % 2 == 0 {
            relay.die().await
        } else {
            relay.restart_actors().await
        }
        relay.run_until_settled().await;
        if done.is_some() {
            assert!(polls > 5, "the sweep cut nothing");
            break;
        }
    }
}

#[actix::test]
async fn one_connection_records_a_fault_and_its_outcomes() {
    let relay = &TestApp::builder().by_hand().await;
    relay.database.submit(2).await;
    relay.publish().await;
    let refusing = tokio::net::TcpSocket::new_v4().unwrap();
    refusing.bind("127.0.0.1:0".parse().unwrap()).unwrap();
    let mut config = relay.config_towards(&format!("http://{}/c/v1", refusing.local_addr().unwrap()));
    config.pace.in_flight = relay.engine().config.pace.in_flight;
    let url = &relay.database.stores.database_url;
    let streams = relay.engine().streams.clone();
    let engine = Arc::new(Engine::new(Arc::new(config), pool(url, 1), streams, relay.engine().instance));
    let dispatcher = DispatcherState::new(Arc::clone(&engine), controller(&engine));

    // The first POST's fault waits for this lock, with the only connection, while the second one's outcome is ready.
    let holder = connect(url).await;
    rows(&holder, "begin; select from controller_state for update").await;
    let release = async {
        let waiting = "select count(*) from pg_stat_activity where datname = current_database()
                       and wait_event_type = 'Lock' and query_start < clock_timestamp() - interval '100 ms'";
        until(&relay.database.client, waiting, "1").await;
        rows(&holder, "commit").await;
    };
    let (handled, ()) = tokio::join!(tokio::time::timeout(PATIENCE, dispatcher.pass()), release);
    assert_eq!(handled.unwrap().unwrap(), 2);
    assert_eq!(relay.database.row("select state from controller_state").await, "unreachable");
}

#[actix::test]
async fn a_post_that_hangs_holds_its_own_permit_and_nobody_elses() {
    let variables = [("JUDGE_RELAY_CONTROLLER_TIMEOUT_MS", "60000"), ("JUDGE_RELAY_CONTROLLER_CONCURRENCY", "16")];
    let relay = &TestApp::builder().variables(&variables).by_hand().await;
    relay.fake().set(|s| s.create_delay = When::Next(1).with(f64::from(3_600)));
    relay.submit("// verdict: ac").await;
    relay.publish().await;
    let others = async {
        relay.until("select count(*) from judge_attempts where state = 'sending'", "1").await;
        for _ in 0..20 {
            relay.submit("// verdict: wa").await;
        }
        relay.publish().await;
        while relay.process.dispatcher_state.pass().await.unwrap() > 0 {}
        relay.until("select count(*) from submissions where state = 'judged'", "20").await;
        // Whoever holds it lets go: what it sent is an unknown outcome, and its deadline ends it.
        relay.to_controller.cut();
    };
    let (handled, ()) = tokio::join!(relay.process.dispatcher_state.pass(), others);
    assert_eq!(handled.unwrap(), 1);
    relay.to_controller.restore();
    relay.deadlines_pass(true).await;
    relay.run_until_settled().await;
}

#[actix::test]
async fn a_connection_that_is_reset_when_it_is_used_again_is_an_unknown_outcome_and_its_deadline_ends_it() {
    let relay = &TestApp::builder().by_hand().await;
    relay.send("// verdict: ac").await;
    relay.fake().set(|s| s.create_reset_reused = When::Next(1).into());
    // The client closes a connection that has idled. So on a slow machine, a POST may go over a new one.
    let wait = Wait::new();
    let mut answered = 1;
    let (id, attempt) = loop {
        let id = relay.send("// verdict: wa").await;
        let sql = format!("select state, http_status from judge_attempts where submission_id = '{}'", id.0);
        let attempt = relay.database.row(&sql).await;
        if !attempt.ends_with(" 201") {
            break (id, attempt);
        }
        answered += 1;
        wait.pause("every POST was answered").await;
    };
    assert_eq!(attempt, "ambiguous ∅");
    assert_eq!(relay.standing(id).await, "judging 1 ∅");
    assert_eq!(relay.jobs(), answered, "it was never read");
    relay.deadlines_pass(true).await;
    relay.run_until_settled().await;
    assert_eq!(relay.standing(id).await, "judged 2 wrong_answer");
}

#[actix::test]
async fn while_the_controller_is_silent_no_transaction_is_open_and_no_row_is_locked() {
    let relay = &TestApp::builder().variable("JUDGE_RELAY_CONTROLLER_TIMEOUT_MS", "60000").by_hand().await;
    relay.submit("// verdict: ac").await;
    relay.publish().await;
    relay.to_controller.hang();
    let looking = async {
        relay.until("select count(*) from judge_attempts where state = 'sending'", "1").await;
        relay.assert_nothing_is_locked().await;
        relay.to_controller.restore();
    };
    let (handled, ()) = tokio::join!(relay.process.dispatcher_state.pass(), looking);
    assert_eq!(handled.unwrap(), 1);
    relay.deadlines_pass(true).await;
    relay.run_until_settled().await;
}
