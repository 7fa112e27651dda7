//! A Redis near its memory limit: which events are trimmed or held back, and what the Reconciler and the status make of it.

use std::sync::Arc;
use std::time::Duration;

use actix::Actor;
use judge_relay::actors::Engine;
use judge_relay::actors::delivery::outbox_poller::{self, OutboxPoller};
use judge_relay::actors::delivery::stream_publisher::{self, StreamPublisher};
use judge_relay::actors::events::{event_log_writer, own_event_forwarder, own_event_publisher};
use judge_relay::actors::recovery::reconciler;
use judge_relay::actors::upkeep::event_trimmer;
use judge_relay_lab::stores::{Listen, PrivateRedis, StoreOptions};
use judge_relay_operations::reports::status::{Notice, StoreFacts};
use judge_relay_supervision::Progress;
use redis::aio::MultiplexedConnection;
use redis::streams::StreamInfoGroupsReply;
use redis::{FromRedisValue, InfoDict};

use super::{events_in_stream, publish_events, replica};
use crate::harness::database::TestDatabase;
use crate::harness::seed::new_submission;
use crate::harness::stores::{connect_redis, documented_acl};

pub(super) const EVENTS: &str = "{judge-relay}:events";
const OWN_EVENTS: &str = "{judge-relay}:own-events";

/// A replica without loops, whose Redis user has only the manual's permissions.
pub(super) struct Site {
    pub engine: Arc<Engine>,
    pub database: TestDatabase,
    admin: MultiplexedConnection,
    _redis: PrivateRedis,
}

impl Site {
    pub async fn start() -> Site {
        Site::with_acl(documented_acl()).await
    }

    async fn with_acl(acl: &str) -> Site {
        let options = StoreOptions::disposable().listen(Listen::Loopback).setting("user", acl);
        let redis = PrivateRedis::start(&options).unwrap();
        let port = url::Url::parse(&redis.url()).unwrap().port().unwrap();
        let database = TestDatabase::fresh().await;
        let engine = replica(&database.stores.database_url, &format!("redis://relay:secret@127.0.0.1:{port}/0"));
        reconciler::pass(&engine).await.unwrap();
        Site { engine, database, admin: connect_redis(&redis.url()).await.unwrap(), _redis: redis }
    }

    pub async fn run<T: FromRedisValue>(&self, command: &str) -> T {
        let words: Vec<&str> = command.split(' ').collect();
        redis::cmd(words[0]).arg(&words[1..]).query_async(&mut self.admin.clone()).await.unwrap()
    }

    /// Appends entries of 2 KB, with the IDs `1-0`, `2-0` and so on.
    async fn append(&self, key: &str, count: usize) {
        let mut pipeline = redis::pipe();
        for ms in 1..=count {
            pipeline.cmd("XADD").arg((key, format!("{ms}-0"), "payload", "x".repeat(2_000)));
        }
        pipeline.exec_async(&mut self.admin.clone()).await.unwrap();
    }

    /// Sets the limit so that this percentage of it is in use.
    pub async fn fill_to(&self, percent: u64) {
        let used: u64 = self.run::<InfoDict>("INFO memory").await.get("used_memory").unwrap();
        self.run::<()>(&format!("CONFIG SET maxmemory {}", used * 100 / percent)).await;
    }

    /// Returns how many entries are left in `events` and `own-events`.
    pub async fn trim(&self) -> [usize; 2] {
        while event_trimmer::pass(&self.engine).await.unwrap() == Progress::More {}
        [self.run(&format!("XLEN {EVENTS}")).await, self.run(&format!("XLEN {OWN_EVENTS}")).await]
    }

    /// The notices about memory, without the deadline that the status has.
    async fn notices(&self) -> Vec<Notice> {
        let mut facts = StoreFacts::default();
        facts.add_shortage(self.engine.streams.shortage().await.unwrap());
        facts.add_own(&self.engine.health, true);
        facts.problems()
    }

    async fn codes(&self) -> Vec<&'static str> {
        self.notices().await.iter().map(|notice| notice.code.as_str()).collect()
    }

    pub async fn publish_verdict(&self, key: &str) -> usize {
        self.database.judged(new_submission(key), "Accepted").await;
        publish_events(&self.database, &self.engine).await
    }

    /// Runs a new OutboxPoller once, and returns how many job rows and events still wait.
    async fn poll(&self) -> String {
        let publisher = StreamPublisher::new(Arc::new(stream_publisher::Resources::of(&self.engine))).start();
        OutboxPoller::new(outbox_poller::Resources::of(&self.engine), publisher).publish_due().await.unwrap();
        let waiting = "select format('%s jobs, %s events', count(*) filter (where destination <> 'events'),
                                     count(*) filter (where destination = 'events'))
                       from outbox_events where published_at is null and superseded_at is null";
        self.database.row(waiting).await
    }

    /// Adds own events with payloads of about this size to the event log.
    async fn log_own_events(&self, count: usize, bytes: usize) {
        let payload = format!("jsonb_build_object('text', repeat('x', {bytes}))");
        let publish = format!("select publish('order', 'a', 'Exported', {payload}) from generate_series(1, {count})");
        self.database.execute(&publish).await;
        while own_event_forwarder::pass(&self.engine).await.unwrap() != Progress::Idle {}
        while event_log_writer::pass(&self.engine, false).await.unwrap() != Progress::Idle {}
    }

    /// Returns how many own events one batch adds to their stream.
    async fn publish_own_batch(&self) -> usize {
        let before: usize = self.run(&format!("XLEN {OWN_EVENTS}")).await;
        own_event_publisher::pass(&self.engine).await.unwrap();
        self.run::<usize>(&format!("XLEN {OWN_EVENTS}")).await - before
    }

    /// Each group of a stream, with the last entry that it has read.
    pub async fn groups(&self, key: &str) -> Vec<String> {
        let reply: StreamInfoGroupsReply = self.run(&format!("XINFO GROUPS {key}")).await;
        reply.groups.iter().map(|group| format!("{} {}", group.name, group.last_delivered_id)).collect()
    }
}

#[actix::test]
async fn the_oldest_events_of_both_streams_make_room_and_only_near_the_limit() {
    let site = Site::start().await;
    site.append(EVENTS, 2_000).await;
    site.append(OWN_EVENTS, 2_000).await;
    assert_eq!(site.trim().await, [2_000, 2_000]);
    site.fill_to(65).await;
    assert_eq!(site.trim().await, [2_000, 2_000]);
    assert!(site.codes().await.is_empty());

    site.fill_to(110).await;
    assert!(site.engine.streams.takes_writes().await.is_err());
    let [events, own_events] = site.trim().await;
    assert!(events == own_events && (500..1_500).contains(&events), "{events}, {own_events}");
    assert_eq!(site.publish_verdict("new").await, 1);
    assert_eq!(site.codes().await, ["events_trimmed", "events_trimmed"]);
    for notice in site.notices().await {
        assert!(!notice.urgent);
        assert!(!notice.advice.contains("EVENTS_AGE_MS"), "a lower age would delete unacknowledged events");
    }

    site.fill_to(50).await;
    assert!(site.codes().await.is_empty(), "the limit was raised");
    site.fill_to(100).await;
    site.engine.streams.trim_events(Duration::from_secs(60)).await.unwrap();
    assert!(site.codes().await.is_empty(), "the trimmed events would have expired by now");
}

#[actix::test]
async fn events_stay_until_every_group_has_acknowledged_them() {
    for (position, key) in [EVENTS, OWN_EVENTS].into_iter().enumerate() {
        let site = Site::start().await;
        site.append(key, 3_000).await;
        for (group, start) in [("done", "$"), ("slow", "100-0"), ("crashed", "0")] {
            site.run::<()>(&format!("XGROUP CREATE {key} {group} {start}")).await;
        }
        site.run::<()>(&format!("XREADGROUP GROUP crashed one COUNT 3 STREAMS {key} >")).await;
        site.run::<()>(&format!("XACK {key} crashed 1-0 3-0")).await;
        site.fill_to(100).await;
        assert_eq!(site.trim().await[position], 2_999);
        let notice = site.notices().await.remove(0);
        assert!(notice.urgent && notice.text.contains("events/crashed"), "{notice:?}");
        assert!(notice.advice.contains(&format!("XGROUP DESTROY '{key}' crashed")), "{notice:?}");
        assert_eq!(site.codes().await, ["group_fills_redis", "events_trimmed"]);

        // An entry that has expired stays pending.
        site.run::<()>(&format!("XDEL {key} 2-0")).await;
        assert_eq!(site.trim().await[position], 2_997);
        site.run::<()>(&format!("XGROUP DESTROY {key} crashed")).await;
        assert_eq!(site.trim().await[position], 2_900);
        assert!(site.notices().await[0].text.contains("events/slow"));
        site.run::<()>(&format!("XGROUP SETID {key} slow 2900-0")).await;
        assert!((1_000..2_500).contains(&site.trim().await[position]));
        assert_eq!(site.codes().await, ["events_trimmed"]);
    }
}

#[actix::test]
async fn events_are_held_back_for_a_group_and_jobs_are_not() {
    let site = Site::start().await;
    site.append(EVENTS, 3_000).await;
    site.run::<()>(&format!("XGROUP CREATE {EVENTS} forgotten 0")).await;
    site.fill_to(70).await;
    site.database.judged(new_submission("fits"), "Accepted").await;
    assert_eq!(site.poll().await, "0 jobs, 0 events");
    assert!(site.codes().await.is_empty());

    site.fill_to(80).await;
    site.database.judged(new_submission("waits"), "Accepted").await;
    site.database.submit(2).await;
    assert_eq!(site.poll().await, "0 jobs, 1 events");
    assert_eq!(site.codes().await, ["group_fills_redis"]);
    site.log_own_events(1, 10).await;
    assert_eq!(site.database.row("select count(*) from event_log").await, "3");
    assert_eq!(site.publish_own_batch().await, 1, "the other stream isn't affected");

    site.run::<()>(&format!("XGROUP SETID {EVENTS} forgotten $")).await;
    assert_eq!(site.poll().await, "0 jobs, 0 events");
    assert!(site.codes().await.is_empty());
}

#[actix::test]
async fn own_events_are_held_back_for_a_group() {
    let site = Site::start().await;
    site.append(OWN_EVENTS, 3_000).await;
    site.run::<()>(&format!("XGROUP CREATE {OWN_EVENTS} forgotten 0")).await;
    site.log_own_events(2, 10).await;
    site.fill_to(80).await;
    assert_eq!(site.publish_own_batch().await, 0);
    site.run::<()>(&format!("XGROUP DESTROY {OWN_EVENTS} forgotten")).await;
    assert_eq!(site.publish_own_batch().await, 2);
}

#[actix::test]
async fn a_batch_of_own_events_is_limited_by_size_and_free_memory() {
    let site = Site::start().await;
    site.log_own_events(1, 10).await;
    site.log_own_events(20, 60_000).await;
    assert_eq!(site.publish_own_batch().await, 9);
    let used: u64 = site.run::<InfoDict>("INFO memory").await.get("used_memory").unwrap();
    site.run::<()>(&format!("CONFIG SET maxmemory {}", used + 1_200_000)).await;
    assert!((1..=3).contains(&site.publish_own_batch().await));
}

#[actix::test]
async fn lost_groups_return_before_their_events_are_trimmed_and_deleted_ones_do_not() {
    let site = Site::start().await;
    for key in [EVENTS, OWN_EVENTS] {
        for group in ["away", "retired"] {
            site.run::<()>(&format!("XGROUP CREATE {key} {group} $ MKSTREAM")).await;
        }
        site.trim().await;
        site.run::<()>(&format!("XGROUP DESTROY {key} retired")).await;
        site.trim().await;
        assert_eq!(site.groups(key).await, ["away 0-0"]);
    }

    // The second loss comes while the groups still wait for their streams.
    for _ in 0..2 {
        site.run::<()>("FLUSHALL").await;
        site.trim().await;
        assert_eq!(site.run::<usize>(&format!("EXISTS {EVENTS}")).await, 0, "only the Reconciler creates it");
    }
    site.append(EVENTS, 10).await;
    site.append(OWN_EVENTS, 10).await;
    site.run::<()>("CONFIG SET maxmemory 1").await;
    assert_eq!(site.trim().await, [10, 10]);
    for key in [EVENTS, OWN_EVENTS] {
        assert_eq!(site.groups(key).await, ["away 0-0"]);
    }
}

#[actix::test]
async fn recent_own_events_stay_while_the_groups_cannot_be_read() {
    let site = Site::start().await;
    site.append(OWN_EVENTS, 10).await;
    site.log_own_events(1, 10).await;
    site.publish_own_batch().await;
    site.database.execute("alter table consumer_groups rename to unreadable").await;
    site.run::<()>("CONFIG SET maxmemory 1").await;
    event_trimmer::pass(&site.engine).await.unwrap_err();
    assert_eq!(site.run::<usize>(&format!("XLEN {OWN_EVENTS}")).await, 1);
}

#[actix::test]
async fn an_eviction_policy_is_reported_if_redis_has_a_limit() {
    let site = Site::start().await;
    site.run::<()>("CONFIG SET maxmemory-policy volatile-lru").await;
    assert!(site.codes().await.is_empty());
    site.fill_to(10).await;
    assert_eq!(site.codes().await, ["redis_evicts"]);
    site.run::<()>("CONFIG SET maxmemory-policy noeviction").await;
    assert!(site.codes().await.is_empty());
}

#[actix::test]
async fn other_data_that_fills_redis_is_reported_and_no_group_is_blamed() {
    let site = Site::start().await;
    site.run::<()>(&format!("XGROUP CREATE {EVENTS} backend 0")).await;
    assert_eq!(site.publish_verdict("unread").await, 1);
    site.append("another-application", 3_000).await;
    site.fill_to(110).await;
    assert_eq!(site.trim().await, [1, 0]);
    // No probe has run, so the rejected event is the only evidence.
    assert_eq!(site.publish_verdict("rejected").await, 0);
    assert_eq!(site.codes().await, ["redis_full"]);
}

#[actix::test]
async fn a_few_events_stay_beside_other_data_until_redis_is_nearly_full() {
    let site = Site::start().await;
    site.append(EVENTS, 10).await;
    site.append("another-application", 5_000).await;
    site.fill_to(80).await;
    assert_eq!(site.trim().await, [10, 0]);
    assert!(site.codes().await.is_empty());
    site.fill_to(95).await;
    assert_eq!(site.trim().await, [0, 0]);
    assert_eq!(site.codes().await, ["events_trimmed"]);
    site.run::<()>("DEL another-application").await;
    assert!(site.codes().await.is_empty(), "the shortage is over");
}

#[actix::test]
async fn only_old_events_are_trimmed_while_postgres_fails() {
    let site = Site::start().await;
    site.append(EVENTS, 10).await;
    site.publish_verdict("recent").await;
    site.database.execute("alter table stream_losses rename to unreadable").await;
    site.run::<()>("CONFIG SET maxmemory 1").await;
    assert_eq!(site.trim().await, [1, 0]);
    site.database.execute("alter table unreadable rename to stream_losses").await;
    assert_eq!(site.trim().await, [0, 0]);
}

#[actix::test]
async fn a_redis_that_hides_its_limit_loses_a_quarter_of_the_events_when_it_is_full() {
    let site = Site::with_acl(&documented_acl().replace(" +info", "")).await;
    site.append(EVENTS, 4_000).await;
    site.fill_to(90).await;
    assert_eq!(site.trim().await, [4_000, 0]);
    site.fill_to(110).await;
    assert_eq!(site.trim().await, [3_000, 0]);
    assert_eq!(site.codes().await, ["events_trimmed"]);
}

#[actix::test]
async fn after_a_failover_lost_events_are_resent_and_trimmed_ones_are_not() {
    let site = Site::start().await;
    site.publish_verdict("trimmed").await;
    site.run::<()>("CONFIG SET maxmemory 1").await;
    assert_eq!(site.trim().await, [0, 0]);
    site.run::<()>("CONFIG SET maxmemory 0").await;
    reconciler::pass(&site.engine).await.unwrap();
    assert_eq!(site.database.row("select count(*) from stream_losses").await, "0");

    site.publish_verdict("lost").await;
    let lost = events_in_stream(&site.engine).await;
    site.run::<()>(&format!("XTRIM {EVENTS} MAXLEN 0")).await;
    site.database.execute("update stream_marks set history = 'a former master' where destination = 'events'").await;
    site.publish_verdict("later").await;
    site.run::<()>("CONFIG SET maxmemory 1").await;
    assert_eq!(site.trim().await, [1, 0], "the Reconciler hasn't seen the new master");
    reconciler::pass(&site.engine).await.unwrap();
    assert_eq!(site.database.rows("select event_id from outbox_events where replay > 0").await, lost);

    site.database.execute("update stream_losses set recovered_at = null").await;
    assert_eq!(site.trim().await, [1, 0], "the comparison isn't finished");
    site.database.execute("update stream_losses set recovered_at = now()").await;
    assert_eq!(site.trim().await, [0, 0]);
}
