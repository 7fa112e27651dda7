//! Consumer groups that are far behind when Redis loses events.

use judge_relay::actors::recovery::reconciler;
use judge_relay_store::recovery::data_losses;
use redis::streams::StreamRangeReply;

use super::full_redis::{EVENTS, Site};
use super::{events_in_stream, publish_events, stored_notices};
use crate::harness::seed::new_submission;

impl Site {
    /// Adds a verdict that was published this many hours ago, and returns the ID of its event. The oldest come first.
    async fn old_verdict(&self, hours: u64) -> String {
        self.database.judged(new_submission(&format!("{hours} hours ago")), "Accepted").await;
        let entry = format!("{}-0", (self.run::<(u64, u64)>("TIME").await.0 - hours * 3_600) * 1_000);
        let publish = format!(
            "update outbox_events set published_at = clock_timestamp() - interval '{hours} hours', stream_id = '{entry}'
             where destination = 'events' and published_at is null returning event_id"
        );
        let event_id = self.database.row(&publish).await;
        self.run::<()>(&format!("XADD {EVENTS} {entry} event_id {event_id}")).await;
        event_id
    }

    /// Creates a group that reads this many entries and acknowledges those at the given indexes.
    async fn group(&self, name: &str, reads: usize, acknowledges: &[usize]) {
        self.run::<()>(&format!("XGROUP CREATE {EVENTS} {name} 0 MKSTREAM")).await;
        if reads > 0 {
            self.run::<()>(&format!("XREADGROUP GROUP {name} one COUNT {reads} STREAMS {EVENTS} >")).await;
        }
        let entries: StreamRangeReply = self.run(&format!("XRANGE {EVENTS} - +")).await;
        for index in acknowledges {
            self.run::<()>(&format!("XACK {EVENTS} {name} {}", entries.ids[*index].id)).await;
        }
    }

    /// Runs the actors until they've done what they can, with the open losses closed in the end.
    async fn settle(&self) {
        for _ in 0..4 {
            self.trim().await;
            reconciler::pass(&self.engine).await.unwrap();
            publish_events(&self.database, &self.engine).await;
            self.database.execute("update stream_losses set found_at = found_at - interval '20 seconds'").await;
        }
    }

    async fn assert_stream_has(&self, expected: &[&String]) {
        let mut expected = expected.to_vec();
        expected.sort();
        assert_eq!(events_in_stream(&self.engine).await.iter().collect::<Vec<_>>(), expected);
    }
}

#[actix::test]
async fn events_are_resent_from_the_oldest_one_that_a_group_had_not_acknowledged() {
    for loss in ["FLUSHALL".to_owned(), format!("DEL {EVENTS}")] {
        let site = Site::start().await;
        site.old_verdict(9).await;
        let (pending, acknowledged, unread) =
            (site.old_verdict(8).await, site.old_verdict(7).await, site.old_verdict(6).await);
        site.group("behind", 3, &[0, 2]).await;
        site.group("current", 4, &[0, 1, 2, 3]).await;
        site.settle().await;
        site.run::<()>(&loss).await;
        site.settle().await;
        site.assert_stream_has(&[&pending, &acknowledged, &unread]).await;
        assert_eq!(site.groups(EVENTS).await, ["behind 0-0", "current 0-0"], "{loss}");
        assert_eq!(stored_notices(&site.database).await, []);
    }
}

#[actix::test]
async fn old_events_are_not_resent_for_a_group_that_had_caught_up_or_was_deleted() {
    let site = Site::start().await;
    site.old_verdict(9).await;
    site.group("current", 1, &[0]).await;
    site.group("retired", 0, &[]).await;
    site.settle().await;
    site.run::<()>(&format!("XGROUP DESTROY {EVENTS} retired")).await;
    site.trim().await;
    site.run::<()>("FLUSHALL").await;
    site.settle().await;
    site.assert_stream_has(&[]).await;
}

#[actix::test]
async fn a_group_that_recreates_itself_before_its_position_is_known_gets_everything() {
    let site = Site::start().await;
    let old = site.old_verdict(9).await;
    site.group("eager", 0, &[]).await;
    site.trim().await;
    site.run::<()>("FLUSHALL").await;
    site.group("eager", 0, &[]).await;
    site.settle().await;
    site.assert_stream_has(&[&old]).await;
}

#[actix::test]
async fn a_consumer_that_recreates_a_deleted_stream_does_not_hide_the_loss_from_another_group() {
    let site = Site::start().await;
    let old = site.old_verdict(9).await;
    // The position is then exactly the event's time.
    site.database.execute("update outbox_events set published_at = published_at - interval '1 minute'").await;
    site.group("eager", 1, &[0]).await;
    site.group("away", 0, &[]).await;
    site.settle().await;
    site.run::<()>(&format!("DEL {EVENTS}")).await;
    site.group("eager", 0, &[]).await;
    site.settle().await;
    site.assert_stream_has(&[&old]).await;
    assert_eq!(site.groups(EVENTS).await, ["away 0-0", "eager 0-0"]);
}

#[actix::test]
async fn a_position_does_not_pass_its_event_when_the_clocks_disagree() {
    let site = Site::start().await;
    let old = site.old_verdict(9).await;
    site.database.execute("update outbox_events set published_at = published_at - interval '1 hour'").await;
    site.group("behind", 0, &[]).await;
    site.settle().await;
    site.run::<()>("FLUSHALL").await;
    site.settle().await;
    site.assert_stream_has(&[&old]).await;
}

#[actix::test]
async fn an_old_snapshot_gets_only_the_events_that_it_lacks() {
    let site = Site::start().await;
    let (saved, lost) = (site.old_verdict(9).await, site.old_verdict(8).await);
    site.group("behind", 1, &[0]).await;
    site.settle().await;
    let entry = site.database.row(&format!("select stream_id from outbox_events where event_id = '{lost}'")).await;
    site.run::<()>(&format!("XDEL {EVENTS} {entry}")).await;
    site.database.execute("update stream_marks set history = 'a former master' where destination = 'events'").await;
    site.settle().await;
    site.assert_stream_has(&[&saved, &lost]).await;
}

#[actix::test]
async fn old_events_wait_for_room_behind_live_ones_and_survive_a_second_loss() {
    let site = Site::start().await;
    let old = site.old_verdict(9).await;
    site.group("behind", 0, &[]).await;
    site.settle().await;
    site.fill_to(80).await;
    for _ in 0..2 {
        site.run::<()>("FLUSHALL").await;
        site.settle().await;
        site.assert_stream_has(&[]).await;
        let [notice] = &stored_notices(&site.database).await[..] else { panic!("not one notice") };
        assert_eq!((notice.code.as_str(), notice.urgent), ("resend_waiting", true));
        assert!(notice.text.ends_with("events/behind"), "{}", notice.text);
    }
    assert_eq!(site.publish_verdict("live").await, 1);
    site.run::<()>("CONFIG SET maxmemory 0").await;
    site.settle().await;
    assert!(events_in_stream(&site.engine).await.contains(&old));
    assert_eq!(stored_notices(&site.database).await, []);
}

#[actix::test]
async fn events_beyond_the_retention_are_reported_until_an_operator_acknowledges_them() {
    let site = Site::start().await;
    site.old_verdict(7 * 24 + 1).await;
    let kept = site.old_verdict(7 * 24 - 1).await;
    site.group("behind", 0, &[]).await;
    site.group("idle", 1, &[0]).await;
    site.settle().await;
    site.database.execute("update stream_marks set history = 'a former master' where destination = 'events'").await;
    site.settle().await;
    assert_eq!(stored_notices(&site.database).await, [], "this restart lost nothing");
    // The service was stopped for so long that this position is beyond the retention too, but no event is.
    let stopped =
        "update consumer_groups set acknowledged_until = now() - interval '168 hours 30 minutes' where name = 'idle'";
    site.database.execute(stopped).await;
    site.run::<()>("FLUSHALL").await;
    site.settle().await;
    site.assert_stream_has(&[&kept]).await;
    let [notice] = &stored_notices(&site.database).await[..] else { panic!("not one notice") };
    assert_eq!((notice.code.as_str(), notice.urgent), ("events_missed", true));
    assert!(notice.text.ends_with("events/behind"), "{}", notice.text);

    let words: Vec<&str> = notice.advice.split([' ', '`']).collect();
    let after = |word| words[words.iter().position(|one| *one == word).unwrap() + 1];
    let in_period = format!(
        "select count(*) from outbox_events
         where destination = 'events' and published_at >= '{}' and published_at < '{}'",
        after("--from"),
        after("--to")
    );
    assert_eq!(site.database.row(&in_period).await, "1");
    assert!(data_losses::acknowledge(&site.database.pool, after("acknowledge").parse().unwrap(), "ann").await.unwrap());
    site.settle().await;
    assert_eq!(stored_notices(&site.database).await, []);
}

#[actix::test]
async fn a_position_from_before_the_history_expired_is_reported_only_if_its_group_was_behind() {
    let site = Site::start().await;
    site.old_verdict(9).await;
    site.group("behind", 0, &[]).await;
    site.group("current", 1, &[0]).await;
    site.settle().await;
    site.database.execute("update consumer_groups set acknowledged_until = now() - interval '100 days'").await;
    site.run::<()>("FLUSHALL").await;
    site.settle().await;
    let [notice] = &stored_notices(&site.database).await[..] else { panic!("not one notice") };
    assert!(notice.text.ends_with("events/behind"), "{}", notice.text);
}

#[actix::test]
async fn a_snapshot_from_before_the_retention_does_not_hide_what_it_lacks() {
    let site = Site::start().await;
    for hours in [7 * 24 + 2, 7 * 24 + 1, 7 * 24 - 1] {
        site.old_verdict(hours).await;
    }
    site.group("behind", 0, &[]).await;
    site.settle().await;
    let newest = "select stream_id from outbox_events where destination = 'events' order by published_at desc limit 2";
    site.run::<()>(&format!("XDEL {EVENTS} {}", site.database.rows(newest).await.join(" "))).await;
    site.database.execute("update stream_marks set history = 'a former master' where destination = 'events'").await;
    site.settle().await;
    assert_eq!(stored_notices(&site.database).await[0].code.as_str(), "events_missed");
}
