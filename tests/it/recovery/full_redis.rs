//! A Redis near its memory limit: which events EventTrimmer deletes, and what the Reconciler and the status make of it.

use std::sync::Arc;
use std::time::Duration;

use judge_relay::actors::Engine;
use judge_relay::actors::recovery::reconciler;
use judge_relay::actors::upkeep::event_trimmer;
use judge_relay_lab::stores::{Listen, PrivateRedis, StoreOptions};
use judge_relay_operations::reports::status::{Notice, StoreFacts};
use judge_relay_supervision::Progress;
use redis::aio::MultiplexedConnection;
use redis::{FromRedisValue, InfoDict};

use super::{events_in_stream, publish_events, replica};
use crate::harness::database::TestDatabase;
use crate::harness::seed::new_submission;
use crate::harness::stores::{connect_redis, documented_acl};

const EVENTS: &str = "{judge-relay}:events";
const OWN_EVENTS: &str = "{judge-relay}:own-events";

/// A replica without loops, whose Redis user has only the manual's permissions.
struct Site {
    engine: Arc<Engine>,
    database: TestDatabase,
    admin: MultiplexedConnection,
    _redis: PrivateRedis,
}

impl Site {
    async fn start() -> Site {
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

    async fn run<T: FromRedisValue>(&self, command: &str) -> T {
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
    async fn fill_to(&self, percent: u64) {
        let used: u64 = self.run::<InfoDict>("INFO memory").await.get("used_memory").unwrap();
        self.run::<()>(&format!("CONFIG SET maxmemory {}", used * 100 / percent)).await;
    }

    /// Returns how many entries are left in `events` and `own-events`.
    async fn trim(&self) -> [usize; 2] {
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

    async fn publish_verdict(&self, key: &str) -> usize {
        self.database.judged(new_submission(key), "Accepted").await;
        publish_events(&self.database, &self.engine).await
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
