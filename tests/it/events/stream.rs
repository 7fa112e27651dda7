//! Events for the judge's own consumers: the same one twice, and what a consumer makes of it.

use std::collections::{HashMap, HashSet};

use judge_relay_protocol::Destination;

use crate::harness::app::{ByHand, TestApp};

type Event = HashMap<String, String>;

async fn events(relay: &TestApp<ByHand>) -> Vec<Event> {
    relay.entries("events").await.into_iter().map(|fields| fields.into_iter().collect()).collect()
}

/// The consumer's rule: an event applies if its id is unseen and its sequence not older than what is known of the submission.
fn applied(events: &[Event]) -> Vec<String> {
    let (mut seen, mut newest) = (HashSet::new(), HashMap::new());
    let mut applied = Vec::new();
    for event in events {
        let sequence: i64 = event["sequence"].parse().unwrap();
        let known = newest.entry(event["submission_id"].clone()).or_insert(0);
        if seen.insert(event["event_id"].clone()) && sequence >= *known {
            *known = sequence;
            applied.push(format!("{} {}", event["event_type"], event["generation"]));
        }
    }
    applied
}

/// Marks of events and their deduplication keys are gone: everything is published once more.
async fn published_again(relay: &TestApp<ByHand>) {
    let mut redis = relay.raw_redis().await;
    let keys: Vec<String> = redis::cmd("KEYS")
        .arg(format!("{}*", relay.engine().streams.key(&Destination::named("dedup"))))
        .query_async(&mut redis)
        .await
        .unwrap();
    assert!(!keys.is_empty());
    let _: () = redis::cmd("DEL").arg(keys).query_async(&mut redis).await.unwrap();
    relay
        .database
        .execute("update outbox_events set published_at = null, stream_id = null where destination = 'events'")
        .await;
}

#[actix::test]
async fn an_event_that_comes_twice_is_the_same_in_every_field_and_applies_once() {
    let relay = &TestApp::builder().by_hand().await;
    let id = relay.send("// verdict: wa").await;
    relay.run_until_settled().await;
    relay.database.rejudge(id).await;
    relay.run_until_settled().await;
    let first = events(relay).await;
    assert_eq!(applied(&first), ["SubmissionJudged 1", "SubmissionJudged 2"]);
    published_again(relay).await;
    relay.run_until_settled().await;
    let twice = events(relay).await;
    assert_eq!(twice.len(), 4);
    assert_eq!(twice[..2], twice[2..]);
    assert_eq!(applied(&twice), ["SubmissionJudged 1", "SubmissionJudged 2"], "a second coming changes nothing");
    // An older one that comes after a newer one is not applied either.
    assert_eq!(applied(&[first[1].clone(), first[0].clone()]), ["SubmissionJudged 2"]);
}

#[actix::test]
async fn a_source_lies_in_its_request_and_nowhere_else() {
    const MARK: &str = "a-text-that-is-found-again";
    let relay = &TestApp::builder().by_hand().await;
    relay.send(&format!("// verdict: ac {MARK}")).await;
    relay.submit(&format!("// verdict: never {MARK}")).await;
    let mut broken = crate::harness::engine::with_source(&format!("// verdict: ac {MARK}"));
    broken.request = broken.request.replace(r#""policy":"all""#, r#""policy":"some""#);
    relay.submit_item(broken).await;
    relay.publish().await;
    relay.until("select count(*) from submissions where state = 'judged'", "1").await;
    let work = format!("{:?}", relay.entries("judge:default").await);
    assert!(work.contains("JudgeRequested") && !work.contains(MARK), "{work}");
    relay.dispatch().await;
    relay.publish().await;
    let reported = format!("{:?}", relay.entries("events").await);
    assert!(
        reported.contains("SubmissionJudged") && reported.contains("SubmissionParked") && !reported.contains(MARK),
        "{reported}"
    );
    let tables = "select string_agg(table_name, ' ' order by table_name) from information_schema.tables
                  where table_schema = 'public' and table_type = 'BASE TABLE'
                    and query_to_xml(format('select * from %I', table_name), true, false, '')::text like '%found-again%'";
    assert_eq!(relay.database.row(tables).await, "judge_requests");
}
