//! Replays of events: what goes out again, in which order, how much at once, and what a consumer with an inbox makes of it.

mod steps;

use std::collections::{HashMap, HashSet};

use judge_relay::actors::operator::rejudge_runner::pass;
use judge_relay_protocol::{Destination, SubmissionId};
use judge_relay_store::Pool;
use judge_relay_store::audit::{Answered, Creation};
use judge_relay_store::events::event_replays::{NewReplay, Preview, Replay, Selection};
use judge_relay_store::events::{event_replays as replays, quarantine};
use serde_json::json;
use uuid::Uuid;

use crate::harness::app::{ByHand, TestApp};
use crate::harness::command::{json_of, run};
use crate::harness::database::TestDatabase;
use crate::harness::engine::with_source;
use crate::harness::seed::{TENANT, new_submission};
use crate::harness::sweep::{cut_points, polled};
use crate::harness::wait::Wait;

fn new_replay(selection: Selection) -> NewReplay {
    NewReplay {
        id: Uuid::now_v7(),
        tenant: TENANT.to_owned(),
        reason: Some("a consumer lost them".to_owned()),
        created_by: "ann".to_owned(),
        selection,
        idempotency_key: None,
    }
}

async fn make(pool: &Pool, selection: Selection) -> Uuid {
    let replay = new_replay(selection);
    assert_eq!(replays::create(pool, &replay).await.unwrap(), Creation::New);
    replay.id
}

fn for_problem(problem: &str) -> Selection {
    Selection { problem_id: Some(problem.to_owned()), ..Selection::default() }
}

async fn read(pool: &Pool, id: Uuid) -> Replay {
    replays::read(pool, TENANT, id).await.unwrap().expect("it is there")
}

/// An entry of the stream `events`, as a consumer sees it.
#[derive(Debug, PartialEq, Eq)]
struct Seen {
    event_id: String,
    submission: String,
    sequence: i64,
    replay: i32,
}

async fn seen(relay: &TestApp<ByHand>) -> Vec<Seen> {
    let key = relay.engine().streams.key(&Destination::EVENTS);
    let mut redis = relay.raw_redis().await;
    let range: redis::streams::StreamRangeReply =
        redis::cmd("XRANGE").arg(key).arg("-").arg("+").query_async(&mut redis).await.unwrap();
    let seen = |entry: redis::streams::StreamId| {
        let text = |name: &str| entry.get::<String>(name).unwrap();
        Seen {
            event_id: text("event_id"),
            submission: text("submission_id"),
            sequence: text("sequence").parse().unwrap(),
            replay: text("replay").parse().unwrap(),
        }
    };
    range.ids.into_iter().map(seen).collect()
}

/// Judged submissions of a problem, each with two events in the stream.
async fn with_two_events(relay: &TestApp<ByHand>, problem: &str, count: usize) -> Vec<SubmissionId> {
    let mut ids = Vec::new();
    for _ in 0..count {
        let mut item = with_source("// verdict: wa");
        item.problem_id = problem.to_owned();
        ids.push(relay.submit_item(item).await);
    }
    relay.run_until_settled().await;
    for id in &ids {
        relay.database.rejudge(*id).await;
    }
    relay.run_until_settled().await;
    ids
}

/// Passes of everything until a replay is finished.
async fn finished(relay: &TestApp<ByHand>, id: Uuid) -> Replay {
    let wait = Wait::new();
    loop {
        pass(relay.engine()).await.expect("PostgreSQL answers");
        relay.publish().await;
        let replay = read(&relay.engine().pool, id).await;
        if replay.finished_at.is_some() {
            return replay;
        }
        relay.time_passes().await;
        wait.pause(format!("not finished: {replay:#?}")).await;
    }
}

/// The consumer's rule in docs/guides/events.md: unseen ids that are not older than what is known take effect.
fn effects(entries: &[Seen]) -> usize {
    let (mut inbox, mut newest, mut effects) = (HashSet::new(), HashMap::new(), 0);
    for entry in entries {
        let newest = newest.entry(&entry.submission).or_insert(0);
        let is_new = inbox.insert(&entry.event_id) && entry.sequence >= *newest;
        *newest = entry.sequence.max(*newest);
        effects += usize::from(is_new);
    }
    effects
}

#[actix::test]
async fn a_replay_that_ends_with_its_preview_leaves_out_later_submissions() {
    let relay = &TestApp::builder().by_hand().await;
    with_two_events(relay, "p", 1).await;
    let replay = |options: &[&str]| {
        json_of(&relay.database, &[&["events", "--json", "replay", "--problem", "p"], options].concat()).0
    };
    let preview = replay(&["--dry-run"]);
    with_two_events(relay, "p", 1).await;
    assert_eq!([&preview["events"], &replay(&["--dry-run"])["events"]], [2, 4]);
    let made = replay(&["--to", preview["selection"]["to"].as_str().unwrap()]);
    assert_eq!(finished(relay, made["id"].as_str().unwrap().parse().unwrap()).await.events, 2);
}

#[actix::test]
async fn a_problems_events_come_again_with_their_ids_in_their_order_and_take_no_second_effect() {
    let relay = &TestApp::builder().by_hand().await;
    let of_p: Vec<String> = with_two_events(relay, "p", 3).await.iter().map(ToString::to_string).collect();
    with_two_events(relay, "q", 1).await;
    let before = seen(relay).await;
    assert!(before.iter().all(|entry| entry.replay == 0), "{before:?}");
    let pool = relay.engine().pool.clone();
    let preview = replays::preview(&pool, TENANT, &for_problem("p")).await.unwrap();
    assert_eq!(preview, Preview { selected: 6, submissions: 3, events: 6 });
    let id = make(&pool, for_problem("p")).await;
    let replay = finished(relay, id).await;
    assert_eq!((replay.state.as_str(), replay.submissions, replay.events), ("done", 3, 6), "{replay:?}");

    let after = seen(relay).await;
    let again = &after[before.len()..];
    assert_eq!(again.len(), 6);
    for entry in again {
        assert!(of_p.contains(&entry.submission), "an event of another problem: {entry:?}");
        assert_eq!(entry.replay, 1);
        assert!(before.iter().any(|other| other.event_id == entry.event_id), "{entry:?}");
    }
    let mut ids: Vec<&str> = again.iter().map(|entry| &*entry.event_id).collect();
    ids.sort_unstable();
    ids.dedup();
    assert_eq!(ids.len(), 6, "each once");
    assert_eq!(effects(&after), effects(&before), "an inbox knows them all");
    // The last time that each was sent is in its order: the oracle looks at nothing else.
    assert_eq!(relay.violations().await, Vec::<String>::new());
}

#[actix::test]
async fn a_named_event_takes_every_later_one_of_its_submission_along_and_nothing_else() {
    let relay = &TestApp::builder().by_hand().await;
    let ids = with_two_events(relay, "p", 2).await;
    let event = |sequence: i64| {
        format!(
            "select event_id from outbox_events where aggregate_id = '{}' and aggregate_sequence = {sequence}",
            ids[0]
        )
    };
    let pool = relay.engine().pool.clone();
    let first = relay.database.row(&event(2)).await;
    let last = relay.database.row(&event(4)).await;
    let named = |ids: &[&str]| Selection {
        ids: Some(ids.iter().map(|id| id.parse().unwrap()).collect()),
        ..Selection::default()
    };
    let replays = "select string_agg(replay::text, ' ' order by aggregate_id, aggregate_sequence) from outbox_events
                   where destination = 'events'";
    finished(relay, make(&pool, named(&[&last])).await).await;
    assert_eq!(relay.database.row(replays).await, "0 1 0 0");
    finished(relay, make(&pool, named(&[&first, &last])).await).await;
    assert_eq!(relay.database.row(replays).await, "1 2 0 0");
    let both = Selection { problem_id: Some("other".to_owned()), ..named(&[&first]) };
    let nothing = finished(relay, make(&pool, both).await).await;
    assert_eq!((nothing.submissions, nothing.events), (0, 0), "all conditions must hold");
    assert_eq!(relay.violations().await, Vec::<String>::new());
}

#[actix::test]
async fn a_time_without_an_end_does_not_meet_its_own_events() {
    let relay = &TestApp::builder().by_hand().await;
    with_two_events(relay, "p", 2).await;
    let pool = relay.engine().pool.clone();
    let from = "2020-01-01T00:00:00Z".parse().unwrap();
    let to = "2099-01-01T00:00:00Z".parse().unwrap();
    let selection = Selection { from: Some(from), to: Some(to), ..Selection::default() };
    let replay = finished(relay, make(&pool, selection).await).await;
    assert_eq!((replay.submissions, replay.events), (2, 4));
    let past = Selection { to: Some(from), ..Selection::default() };
    assert_eq!(finished(relay, make(&pool, past).await).await.events, 0);
    let record = "select actor, action, outcome from operator_actions where action like 'event%' order by at limit 1";
    assert_eq!(relay.database.row(record).await, "ann event_replay.create done");
    assert_eq!(relay.violations().await, Vec::<String>::new());
}

#[actix::test]
async fn a_crash_at_any_await_of_the_runner_sends_each_event_once_per_replay() {
    let relay = &TestApp::builder().by_hand().await;
    with_two_events(relay, "p", 2).await;
    let pool = relay.engine().pool.clone();
    let mut made = 0;
    for polls in cut_points() {
        let id = make(&pool, for_problem("p")).await;
        made += 1;
        let mut is_done = true;
        // Selected in the first pass, begun in the second, ended in the third.
        for _ in 0..3 {
            is_done &= polled(pass(relay.engine()), polls).await.is_some();
            relay.publish().await;
        }
        finished(relay, id).await;
        let replays = "select min(replay), max(replay) from outbox_events where destination = 'events'";
        assert_eq!(relay.database.row(replays).await, format!("{made} {made}"), "cut after {polls} polls");
        if is_done {
            assert!(polls > 3, "the sweep cut nothing");
            break;
        }
    }
    assert_eq!(relay.violations().await, Vec::<String>::new());
}

#[actix::test]
async fn a_submission_with_a_row_in_quarantine_is_passed_over_until_it_flows_again() {
    let relay = &TestApp::builder().by_hand().await;
    let ids = with_two_events(relay, "p", 2).await;
    relay.database.rejudge(ids[0]).await;
    relay.until("select count(*) from submissions where state = 'judged'", "1").await;
    let judged = "select count(*) from submissions where state = 'judged'";
    let wait = Wait::new();
    while relay.database.row(judged).await != "2" {
        relay.round().await;
        wait.pause(relay.database.row(judged).await).await;
    }
    relay
        .database
        .execute(
            "update outbox_events set quarantined_at = clock_timestamp(), published_at = null, stream_id = null
             where destination = 'events' and generation = 3",
        )
        .await;
    let pool = relay.engine().pool.clone();
    let id = make(&pool, for_problem("p")).await;
    for _ in 0..5 {
        pass(relay.engine()).await.unwrap();
        relay.publish().await;
    }
    let replay = read(&pool, id).await;
    assert_eq!((replay.waiting, replay.begun, replay.events), (1, 0, 2), "{replay:?}");
    let row = quarantine::list(&pool, TENANT, None, None, 1).await.unwrap().remove(0);
    let skip = quarantine::Skip { tenant: TENANT, by: "ann", reason: "of no use", dry_run: false };
    quarantine::skip(&pool, &[row.event_id], &skip).await.unwrap();
    assert_eq!(finished(relay, id).await.events, 4);
    assert_eq!(relay.violations().await, Vec::<String>::new());
}

#[tokio::test]
async fn the_same_key_with_the_same_conditions_is_the_same_replay() {
    let database = TestDatabase::fresh().await;
    let keyed = |problem: &str| NewReplay { idempotency_key: Some("k".to_owned()), ..new_replay(for_problem(problem)) };
    let (one, other) = (keyed("p"), keyed("p"));
    let (first, second) = tokio::join!(replays::create(&database.pool, &one), replays::create(&database.pool, &other));
    let (first, second) = (first.unwrap(), second.unwrap());
    let known = if first == Creation::New { (second, one.id) } else { (first, other.id) };
    assert_eq!(known.0, Creation::Known(known.1), "{first:?} {second:?}");
    assert_eq!(replays::create(&database.pool, &keyed("q")).await.unwrap(), Creation::KeyTaken(known.1));
    let elsewhere = NewReplay { tenant: "other".to_owned(), ..keyed("q") };
    assert_eq!(replays::create(&database.pool, &elsewhere).await.unwrap(), Creation::New);
    for _ in 0..2 {
        make(&database.pool, for_problem("p")).await;
    }
    assert_eq!(database.row("select count(*) from event_replays").await, "4", "without a key each is another");
    assert_eq!(database.row("select count(*) from operator_actions").await, "4");
}

#[tokio::test]
async fn the_command_line_counts_makes_lists_shows_and_cancels_replays() {
    let database = TestDatabase::fresh().await;
    database.judged(new_submission("one"), "Accepted").await;
    database.publish_the_rest().await;
    let by_problem = ["events", "--json", "replay", "--problem", "problem"];
    let (mut counted, code) = json_of(&database, &[&by_problem[..], &["--dry-run"]].concat());
    assert_eq!(counted.as_object_mut().unwrap().remove("selection").unwrap()["problem_id"], "problem");
    assert_eq!((counted, code), (json!({"dry_run": true, "selected": 1, "submissions": 1, "events": 1}), 0));
    let keyed = [&by_problem[..], &["--reason", "lost", "--idempotency-key", "k"]].concat();
    let (made, code) = json_of(&database, &keyed);
    assert_eq!((&made["state"], &made["reason"], code), (&json!("running"), &json!("lost"), 0), "{made}");
    assert_eq!(json_of(&database, &keyed).0["id"], made["id"], "the same command again");
    let (taken, code) = json_of(&database, &[&keyed[..], &["--from", "2020-01-01T00:00:00Z"]].concat());
    assert!(code == 1 && taken["refused"].as_str().unwrap().contains(made["id"].as_str().unwrap()), "{taken}");
    assert_ne!(json_of(&database, &by_problem).0["id"], made["id"], "one without a key is another");
    assert_eq!(database.row("select count(idempotency_key), count(*) from event_replays").await, "2 2");

    let id = made["id"].as_str().unwrap();
    let text = String::from_utf8(run(&database, &["events", "list"]).stdout).unwrap();
    assert!(text.starts_with("replay") && text.contains(id) && text.contains("command line of ann"), "{text}");
    assert_eq!(json_of(&database, &["events", "--json", "show", id]).0["id"], id);
    assert_eq!(json_of(&database, &["events", "--json", "cancel", id]).0["state"], "cancelled");
    assert_eq!(json_of(&database, &["events", "--json", "cancel", id]).1, 1, "only once");
    let event = database.row("select event_id from outbox_events where destination = 'events'").await;
    let (named, _) = json_of(&database, &["events", "--json", "replay", "--id", &event]);
    assert_eq!((&named["submissions"], &named["is_selected"]), (&json!(1), &json!(true)));
    assert_eq!(run(&database, &["events", "replay"]).status.code(), Some(2), "never everything by mistake");
}

#[tokio::test]
async fn another_tenants_replay_is_as_good_as_none() {
    let database = TestDatabase::fresh().await;
    let id = make(&database.pool, for_problem("p")).await;
    assert_eq!(replays::read(&database.pool, "other", id).await.unwrap(), None);
    assert_eq!(replays::cancel(&database.pool, "other", id, "eve").await.unwrap(), Answered::Missing);
    assert_eq!(replays::list(&database.pool, "other", None, 10).await.unwrap(), []);
    assert_eq!(replays::list(&database.pool, TENANT, None, 10).await.unwrap().len(), 1);
}
