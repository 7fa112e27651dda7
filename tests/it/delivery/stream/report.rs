//! What people see of a stream: who reads it, and who is behind.

use judge_relay_protocol::Destination;

use super::{LANE, Test, event};

#[tokio::test]
async fn a_report_tells_what_a_group_has_read_what_it_holds_and_what_it_has_not_seen() {
    let mut test = Test::with_lane().await;
    let missing = test.streams.report(&Destination::EVENTS).await.unwrap();
    assert_eq!((missing.exists, missing.length, missing.groups.len()), (false, 0, 0));
    test.held_by("one", 2).await;
    test.append(&(2..5).map(event).collect::<Vec<_>>()).await;
    let key = test.key.clone();
    let _: String = test.run(&["XGROUP", "CREATE", &key, "idle", "$"]).await;

    let report = test.streams.report(LANE).await.unwrap();
    assert!(report.exists && report.length == 5 && report.oldest_seconds.is_some(), "{report:?}");
    let group = |name: &str| report.groups.iter().find(|group| group.name == name).unwrap();
    let ours = group(judge_relay_stream::GROUP);
    assert_eq!((ours.pending, ours.lag, ours.behind_seconds.is_some()), (2, Some(3), true), "{ours:?}");
    let consumers: Vec<_> = ours.consumers.iter().map(|consumer| (&*consumer.name, consumer.pending)).collect();
    assert_eq!(consumers, [("one", 2)]);
    assert_eq!((group("idle").pending, group("idle").behind_seconds), (0, None));
}

/// Creates the events stream with entries from `1-0` to `count-0`, and a group that hasn't read any. Returns the key.
async fn unread_events(test: &mut Test, count: usize) -> String {
    let key = test.streams.key(&Destination::EVENTS);
    let () = test.run(&["XGROUP", "CREATE", &key, "site", "0", "MKSTREAM"]).await;
    for ms in 1..=count {
        let () = test.run(&["XADD", &key, &format!("{ms}-0"), "payload", "{}"]).await;
    }
    key
}

async fn read(test: &mut Test, key: &str, count: usize) {
    let count = count.to_string();
    let () = test.run(&["XREADGROUP", "GROUP", "site", "one", "COUNT", &count, "NOACK", "STREAMS", key, ">"]).await;
}

/// The unread events of the group `site`, by the report and by the gauges.
async fn unread(test: &Test) -> (Option<u64>, i64) {
    let lags = test.streams.group_lags().await.unwrap();
    let report = test.streams.report(&Destination::EVENTS).await.unwrap();
    (
        report.groups.iter().find(|group| group.name == "site").unwrap().lag,
        lags.iter().find(|lag| lag.name == "events/site").unwrap().events,
    )
}

#[tokio::test]
async fn events_that_expired_do_not_count_as_unread() {
    let mut test = Test::with_lane().await;
    let key = unread_events(&mut test, 400).await;
    read(&mut test, &key, 10).await;
    assert_eq!(unread(&test).await, (Some(390), 390));
    let () = test.run(&["XTRIM", &key, "MAXLEN", "300"]).await;
    assert_eq!(unread(&test).await, (Some(300), 300));
    read(&mut test, &key, 150).await;
    assert_eq!(unread(&test).await, (Some(150), 150));
    read(&mut test, &key, 150).await;
    assert_eq!(unread(&test).await, (Some(0), 0));
}

#[tokio::test]
async fn the_number_is_unknown_if_a_group_may_have_skipped_events_unseen() {
    let mut test = Test::with_lane().await;
    let key = unread_events(&mut test, 400).await;
    read(&mut test, &key, 10).await;
    assert_eq!(unread(&test).await, (Some(390), 390));
    let () = test.run(&["XTRIM", &key, "MAXLEN", "350"]).await;
    read(&mut test, &key, 200).await;
    assert_eq!(unread(&test).await, (None, 1));
    read(&mut test, &key, 100).await;
    assert_eq!(unread(&test).await.0, Some(50));
}

#[tokio::test]
async fn an_odd_group_does_not_affect_the_others() {
    let mut test = Test::with_lane().await;
    let key = unread_events(&mut test, 200).await;
    let () = test.run(&["XGROUP", "CREATE", &key, "negative", "1-0", "ENTRIESREAD", "1000000"]).await;
    let () = test.run(&["XGROUP", "CREATE", &key, "last", &format!("{0}-{0}", u64::MAX)]).await;
    let not_utf8 = "redis.call('XGROUP', 'CREATE', KEYS[1], '\\255', 0) \
                    redis.call('XGROUP', 'CREATECONSUMER', KEYS[1], '\\255', '\\254')";
    let () = test.run(&["EVAL", not_utf8, "1", &key]).await;
    assert_eq!(unread(&test).await, (Some(200), 200));
    let report = test.streams.report(&Destination::EVENTS).await.unwrap();
    let lags: Vec<_> = report.groups.iter().map(|group| (&*group.name, group.lag, group.consumers.len())).collect();
    assert_eq!(lags, [("last", Some(0), 0), ("negative", None, 0), ("site", Some(200), 0), ("\u{fffd}", Some(200), 1)]);

    let lane = test.key.clone();
    test.append(&[event(0)]).await;
    let () = test.run(&["XGROUP", "CREATE", &lane, "negative", "$", "ENTRIESREAD", "1000000"]).await;
    assert_eq!(test.streams.missing(LANE).await.unwrap(), None);
}
