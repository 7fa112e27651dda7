//! PelReaper: entries of dead replicas are taken over, live replicas keep theirs, and no outage causes a dead letter.

mod liveness;

use std::time::Duration;

use judge_relay::actors::recovery::pel_reaper::{PelReaper, Resources};
use judge_relay_protocol::{CallbackKind, Destination, SubmissionId};
use judge_relay_store::delivery::instances;
use judge_relay_stream::{BufferedFinish, Entry, GROUP, PendingEntry};
use uuid::Uuid;

use crate::harness::app::{Builder, ByHand, TestApp};
use crate::harness::seed::{CASES, finish_body};
use crate::harness::sweep::{cut_points, polled};

const LANE: &Destination = &Destination::from_static("judge:default");
const DEAD: &str = "somebody who died";
const DEAD_LETTERS: &str = "select boundary, cause_class from dead_letters order by cause_class";

/// A submission whose entry waits in its stream.
async fn published(relay: &TestApp<ByHand>) -> SubmissionId {
    let id = relay.submit("// verdict: ac").await;
    relay.publish().await;
    id
}

/// A submission at the controller, which never calls back, and whose finish waits in Redis.
async fn buffered(relay: &TestApp<ByHand>) -> SubmissionId {
    relay.fake().set(|s| s.judge_updates = false);
    let id = relay.send("// verdict: never").await;
    let url = relay.callback_url(id, CallbackKind::Finish).await;
    let (path, query) = url.split_once('?').unwrap();
    let judge_id = path.rsplit('/').next().unwrap();
    assert!(query.contains("g=1"));
    let finish = BufferedFinish {
        submission: id,
        generation: judge_relay_protocol::Generation(1),
        judge_id: judge_id.parse().ok().unwrap(),
        body: finish_body(&["Accepted"; CASES]).into(),
    };
    relay.buffer_finish(&finish).await;
    id
}

/// Everything new in a stream, read by this consumer and not acked.
async fn held_by(relay: &TestApp<ByHand>, destination: &Destination, consumer: &str) -> Vec<Entry> {
    relay.engine().streams.read_new(consumer, &[(destination.clone(), 1_000)]).await.unwrap()
}

async fn pending(relay: &TestApp<ByHand>, destination: &Destination) -> Vec<PendingEntry> {
    relay.engine().streams.pending(destination, "-", 1_000).await.unwrap()
}

async fn add_entry(relay: &TestApp<ByHand>, destination: &Destination, fields: &[(&str, &str)]) {
    let key = relay.engine().streams.key(destination);
    let mut redis = relay.raw_redis().await;
    let _: String = redis::cmd("XADD").arg(key).arg("*").arg(fields).query_async(&mut redis).await.unwrap();
}

/// A consumer looks at its own pending list again and again, as an actor does while PostgreSQL is away.
async fn looks_again(relay: &TestApp<ByHand>, destination: &Destination, consumer: &str) {
    for _ in 0..50 {
        relay.engine().streams.read_own(consumer, destination, "0", 100).await.unwrap();
    }
    assert!(pending(relay, destination).await.iter().all(|entry| entry.deliveries > 50));
}

/// Takes over the entries of dead replicas, and then dies too.
async fn takes_and_dies(relay: &TestApp<ByHand>, destination: &Destination) {
    for seen in pending(relay, destination).await {
        let next = format!("{} as well", seen.consumer);
        assert!(relay.engine().streams.take_over(destination, &seen, &next).await.unwrap().is_some());
    }
}

fn few_deliveries() -> Builder {
    TestApp::builder().variable("JUDGE_RELAY_DELIVERIES_MAX", "2").without_results_loop()
}

#[actix::test]
async fn what_a_dead_process_held_is_handled_and_what_a_live_one_holds_is_left() {
    let relay = &TestApp::builder().without_results_loop().by_hand().await;
    let live = Uuid::new_v4();
    instances::heartbeat(&relay.engine().pool, live, "other").await.unwrap();
    let finished = buffered(relay).await;
    let requested = published(relay).await;
    held_by(relay, &Destination::RESULTS, DEAD).await;
    held_by(relay, LANE, DEAD).await;
    let theirs = published(relay).await;
    held_by(relay, LANE, &live.to_string()).await;
    relay.while_alive(&[live], relay.process.reaper_pass()).await.unwrap();
    assert_eq!(relay.standing(finished).await, "judged 1 accepted");
    assert_ne!(relay.standing(requested).await, "pending 0 ∅");
    assert!(pending(relay, &Destination::RESULTS).await.is_empty());
    let left = pending(relay, LANE).await;
    assert_eq!(left.len(), 1);
    assert_eq!((&*left[0].consumer, left[0].deliveries), (&*live.to_string(), 1));
    assert_eq!(relay.standing(theirs).await, "pending 0 ∅");
    // It dies.
    relay.database.execute(&format!("delete from instances where instance_id = '{live}'")).await;
    relay.run_until_settled().await;
    assert_eq!(relay.standing(theirs).await, "judged 1 accepted");
}

#[actix::test]
async fn a_head_that_cannot_be_dead_lettered_does_not_stop_what_is_behind_it() {
    let relay = &TestApp::builder().without_results_loop().by_hand().await;
    relay
        .database
        .execute(
            "create function fails() returns trigger language plpgsql as $$ begin raise exception 'no'; end $$;
             create trigger fails before insert on dead_letters for each row execute function fails()",
        )
        .await;
    for destination in [&Destination::RESULTS, LANE] {
        add_entry(relay, destination, &[("schema_version", "one")]).await;
    }
    let finished = buffered_behind(relay).await;
    let requested = published(relay).await;
    held_by(relay, &Destination::RESULTS, DEAD).await;
    held_by(relay, LANE, DEAD).await;
    assert!(relay.while_alive(&[], relay.process.reaper_pass()).await.is_err(), "and it is said");
    assert_eq!(relay.standing(finished).await, "judged 1 accepted");
    assert_ne!(relay.standing(requested).await, "pending 0 ∅");
    assert_eq!((pending(relay, &Destination::RESULTS).await.len(), pending(relay, LANE).await.len()), (1, 1));
    relay.database.execute("drop trigger fails on dead_letters").await;
    relay.run_until_settled().await;
    assert_eq!(relay.database.rows(DEAD_LETTERS).await, ["PelReaper undecodable_entry"; 2]);
}

/// As [`buffered`], with the lane's stream holding something else before it.
async fn buffered_behind(relay: &TestApp<ByHand>) -> SubmissionId {
    held_by(relay, LANE, DEAD).await;
    buffered(relay).await
}

#[actix::test]
async fn a_finish_is_applied_however_often_it_was_handed_out() {
    let relay = &few_deliveries().by_hand().await;
    let id = buffered(relay).await;
    held_by(relay, &Destination::RESULTS, DEAD).await;
    looks_again(relay, &Destination::RESULTS, DEAD).await;
    for _ in 0..5 {
        takes_and_dies(relay, &Destination::RESULTS).await;
    }
    relay.reap().await;
    assert_eq!(relay.standing(id).await, "judged 1 accepted");
    assert!(relay.database.rows(DEAD_LETTERS).await.is_empty());
    relay.run_until_settled().await;
}

#[actix::test]
async fn a_finish_that_postgresql_refuses_is_the_appliers_dead_letter() {
    let relay = &few_deliveries().by_hand().await;
    let id = buffered(relay).await;
    relay.database.execute("alter table results add constraint no check (via <> 'stream')").await;
    held_by(relay, &Destination::RESULTS, DEAD).await;
    relay.reap().await;
    assert_eq!(relay.standing(id).await, "parked 1 ∅");
    assert_eq!(relay.database.rows(DEAD_LETTERS).await, ["ResultApplier result_refused"]);
    relay.run_until_settled().await;
}

#[actix::test]
async fn looking_again_and_again_during_an_outage_spends_no_budget() {
    let relay = &few_deliveries().by_hand().await;
    let id = published(relay).await;
    held_by(relay, LANE, DEAD).await;
    looks_again(relay, LANE, DEAD).await;
    relay.run_until_settled().await;
    assert_eq!(relay.standing(id).await, "judged 1 accepted");
    assert!(relay.database.rows(DEAD_LETTERS).await.is_empty());
}

#[actix::test]
async fn an_outage_that_outlives_every_process_parks_nothing() {
    let relay = &mut few_deliveries().by_hand().await;
    let id = published(relay).await;
    held_by(relay, LANE, DEAD).await;
    // Heartbeats and lanes go through, attempts do not.
    relay.database.execute("alter table judge_requests rename to away").await;
    for _ in 0..5 {
        relay.reap().await;
        assert_eq!(pending(relay, LANE).await[0].consumer, relay.engine().consumer());
        relay.die().await;
    }
    relay.database.execute("alter table away rename to judge_requests").await;
    relay.run_until_settled().await;
    assert_eq!(relay.standing(id).await, "judged 1 accepted");
    assert!(relay.database.rows(DEAD_LETTERS).await.is_empty());
}

#[actix::test]
async fn a_judging_that_nobody_survives_is_parked_and_a_needless_one_acked() {
    let relay = &few_deliveries().by_hand().await;
    let poison = published(relay).await;
    let needless = published(relay).await;
    held_by(relay, LANE, DEAD).await;
    relay.database.execute(&format!("update submissions set state = 'cancelled' where id = '{}'", needless.0)).await;
    for _ in 0..2 {
        takes_and_dies(relay, LANE).await;
    }
    relay.reap().await;
    assert!(pending(relay, LANE).await.is_empty());
    assert_eq!(relay.standing(poison).await, "parked 0 ∅");
    assert_eq!(relay.standing(needless).await, "cancelled 0 ∅");
    assert_eq!(relay.database.rows(DEAD_LETTERS).await, ["PelReaper delivery_budget_spent"]);
    assert_eq!(relay.jobs(), 0);
}

#[actix::test]
async fn entries_of_a_newer_version_are_left_to_a_newer_process_whatever_happened_to_their_readers() {
    let relay = &few_deliveries().by_hand().await;
    for destination in [&Destination::RESULTS, LANE] {
        add_entry(relay, destination, &[("schema_version", "2"), ("what", "nobody knows yet")]).await;
        held_by(relay, destination, DEAD).await;
        looks_again(relay, destination, DEAD).await;
        for _ in 0..3 {
            takes_and_dies(relay, destination).await;
        }
    }
    for _ in 0..3 {
        relay.reap().await;
    }
    for destination in [&Destination::RESULTS, LANE] {
        let left = pending(relay, destination).await;
        assert!(left.len() == 1 && left[0].consumer.starts_with(DEAD), "{left:?}");
        assert_eq!(relay.engine().streams.depth(destination).await.unwrap().length, 1);
    }
    assert!(relay.database.rows(DEAD_LETTERS).await.is_empty());
}

#[actix::test]
async fn an_entry_whose_body_is_gone_leaves_the_pending_list() {
    let relay = &TestApp::builder().by_hand().await;
    published(relay).await;
    let entry = held_by(relay, LANE, DEAD).await.remove(0);
    let mut redis = relay.raw_redis().await;
    let _: u8 = redis::cmd("XDEL").arg(&entry.key).arg(&entry.id).query_async(&mut redis).await.unwrap();
    relay.reap().await;
    assert!(pending(relay, LANE).await.is_empty());
}

#[actix::test]
async fn consumers_without_entries_are_deleted_and_those_with_entries_never() {
    let relay = &TestApp::builder().by_hand().await;
    let live = Uuid::new_v4();
    instances::heartbeat(&relay.engine().pool, live, "other").await.unwrap();
    published(relay).await;
    let alive = live.to_string();
    held_by(relay, LANE, &alive).await;
    let key = relay.engine().streams.key(LANE);
    let mut redis = relay.raw_redis().await;
    let create = ["CREATECONSUMER", &key, GROUP, "empty"];
    let _: u8 = redis::cmd("XGROUP").arg(&create).query_async(&mut redis).await.unwrap();
    let mut consumers = async || {
        let found: redis::streams::StreamInfoConsumersReply =
            redis::cmd("XINFO").arg("CONSUMERS").arg(&key).arg(GROUP).query_async(&mut redis).await.unwrap();
        found.consumers.into_iter().map(|consumer| consumer.name).collect::<Vec<_>>()
    };
    relay.while_alive(&[live], relay.process.reaper_pass()).await.unwrap();
    assert_eq!(consumers().await.len(), 2, "nobody has idled for long");
    let dispatcher = &relay.process.dispatcher;
    let reaper = PelReaper::new(Resources::of(relay.engine()), dispatcher.clone(), relay.process.applier.clone())
        .deleting_consumers_after(Duration::ZERO);
    relay.while_alive(&[live], reaper.reap_all()).await.unwrap();
    assert_eq!(consumers().await, std::slice::from_ref(&alive), "with an entry");
    // It is dead, and still has its entry; who takes that over is alive.
    relay.database.execute(&format!("delete from instances where instance_id = '{live}'")).await;
    relay.while_alive(&[], reaper.reap_all()).await.unwrap();
    assert_eq!(consumers().await, [relay.engine().consumer()]);
    relay.run_until_settled().await;
}

#[actix::test]
async fn a_controller_that_hangs_keeps_no_pass_beyond_its_limit_and_no_finish_waiting() {
    let relay = &TestApp::builder()
        .variable("JUDGE_RELAY_CONTROLLER_TIMEOUT_MS", "60000")
        .without_results_loop()
        .by_hand()
        .await;
    let finished = buffered(relay).await;
    for _ in 0..20 {
        relay.submit("// verdict: ac").await;
    }
    relay.publish().await;
    held_by(relay, LANE, DEAD).await;
    held_by(relay, &Destination::RESULTS, DEAD).await;
    relay.to_controller.hang();
    use judge_relay::actors::periodic;
    let limit = periodic::supervised::<PelReaper>(&relay.engine().config).unwrap().get().passes.limit;
    let mut left = 21;
    while left > 0 {
        tokio::time::timeout(limit, relay.reap()).await.expect("within its limit");
        assert_eq!(relay.standing(finished).await, "judged 1 accepted");
        let dead = pending(relay, LANE).await.iter().filter(|entry| entry.consumer == DEAD).count();
        assert!(dead < left, "the next pass goes on");
        left = dead;
        relay.time_passes().await;
    }
}

#[actix::test]
#[ignore = "slow"]
async fn a_crash_at_any_await_of_a_pass_is_survived_by_the_same_process_and_by_another() {
    let relay = &mut TestApp::builder().without_results_loop().by_hand().await;
    for polls in cut_points() {
        buffered(relay).await;
        held_by(relay, &Destination::RESULTS, DEAD).await;
        relay.database.execute("update judge_requests set body = replace(body, 'never', 'ac')").await;
        published(relay).await;
        published(relay).await;
        held_by(relay, LANE, DEAD).await;
        let done = relay.while_alive(&[], polled(relay.process.reaper_pass(), polls)).await;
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
    assert!(relay.database.rows(DEAD_LETTERS).await.is_empty());
}

/// Makes unreadable entries that are pending under a dead consumer.
async fn unreadable(relay: &TestApp<ByHand>, count: usize) {
    for _ in 0..count {
        add_entry(relay, LANE, &[("schema_version", "one")]).await;
    }
    held_by(relay, LANE, DEAD).await;
}

#[actix::test]
async fn one_pass_scans_the_whole_pending_list_page_by_page() {
    let relay = &TestApp::builder().by_hand().await;
    unreadable(relay, 250).await;
    assert_eq!(pending(relay, LANE).await.len(), 250);
    // Their bodies are gone, so that each of them is only dropped from the list.
    let mut redis = relay.raw_redis().await;
    let trim = [&relay.engine().streams.key(LANE), "MAXLEN", "0"];
    let _: usize = redis::cmd("XTRIM").arg(&trim).query_async(&mut redis).await.unwrap();
    relay.reap().await;
    assert_eq!(pending(relay, LANE).await.len(), 0);
}
