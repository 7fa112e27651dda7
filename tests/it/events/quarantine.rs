//! Quarantine: what it blocks is shown, and after a repair, a skip or a redrive the events of a submission flow in their order.

use std::time::Duration;

use judge_relay_protocol::{Destination, SubmissionId};
use judge_relay_store::audit::Answered;
use judge_relay_store::delivery::outbox::{self, Leased, Published, Unpublished};
use judge_relay_store::events::quarantine::{self, Repair, Skip};
use serde_json::{Value, json};
use uuid::Uuid;

use crate::harness::app::{ByHand, TestApp};
use crate::harness::command::{json_of, run};
use crate::harness::database::TestDatabase;
use crate::harness::engine::with_source;
use crate::harness::seed::{TENANT, finish, new_submission};
use crate::harness::settled::violations;
use crate::harness::wait::Wait;

const LEASE: Duration = Duration::from_secs(10);
const SKIP: Skip<'_> = Skip { tenant: TENANT, by: "ann", reason: "of no use", dry_run: false };

/// A submission whose first two events are a verdict and the next verdict; the first one's payload is broken.
async fn broken(relay: &TestApp<ByHand>) -> SubmissionId {
    let id = relay.submit_item(with_source("// verdict: wa")).await;
    relay.publish().await;
    relay.dispatch().await;
    relay.until("select state from submissions", "judged").await;
    relay.database.execute("update outbox_events set payload = '[1]' where destination = 'events'").await;
    relay.database.rejudge(id).await;
    let again = "select count(*) from submissions where state = 'judged' and generation = 2";
    let wait = Wait::new();
    while relay.database.row(again).await != "1" {
        relay.round().await;
        wait.pause(relay.database.row(again).await).await;
    }
    relay.round().await;
    id
}

/// Sequence and payload of what consumers got, in the order of the stream.
async fn reported(relay: &TestApp<ByHand>) -> Vec<(i64, Value)> {
    let key = relay.engine().streams.key(&Destination::EVENTS);
    let mut redis = relay.raw_redis().await;
    let range: redis::streams::StreamRangeReply =
        redis::cmd("XRANGE").arg(key).arg("-").arg("+").query_async(&mut redis).await.unwrap();
    let text = |entry: &redis::streams::StreamId, name: &str| entry.get::<String>(name).unwrap();
    let reported = |entry: &redis::streams::StreamId| {
        (text(entry, "sequence").parse().unwrap(), serde_json::from_str(&text(entry, "payload")).unwrap())
    };
    range.ids.iter().map(reported).collect()
}

async fn row(relay: &TestApp<ByHand>) -> quarantine::Quarantined {
    quarantine::list(&relay.database.pool, TENANT, None, None, 10).await.unwrap().remove(0)
}

fn payload(row: &quarantine::Quarantined, verdict: &str) -> Value {
    json!({"tenant": TENANT, "submission_id": row.submission_id, "generation": row.generation, "sequence": row.sequence,
           "verdict": verdict})
}

async fn repair(relay: &TestApp<ByHand>, event_id: Uuid, payload: &Value) -> quarantine::Repaired {
    let repair = Repair { tenant: TENANT, by: "ann", event_id, payload: &payload.to_string(), reason: Some("a bug") };
    quarantine::repair(&relay.database.pool, &repair).await.unwrap()
}

#[actix::test]
async fn a_repaired_event_goes_out_before_those_that_waited_for_it_and_the_old_payload_is_kept() {
    let relay = &TestApp::builder().by_hand().await;
    broken(relay).await;
    let row = row(relay).await;
    assert_eq!((row.blocked_events, row.blocks_judging, &*row.event_type), (1, false, "SubmissionJudged"));
    assert_eq!(row.reason.as_deref(), Some("its payload is not a JSON object"));
    assert!(reported(relay).await.is_empty());

    let Err(problems) = repair(relay, row.event_id, &json!({"tenant": "other"})).await else { panic!("taken") };
    assert_eq!(problems.len(), 5, "{problems:?}");
    let good = payload(&row, "wrong_answer");
    assert_eq!(repair(relay, row.event_id, &good).await, Ok(Answered::Done(())));
    relay.run_until_settled().await;
    let reported = reported(relay).await;
    let sequences: Vec<i64> = reported.iter().map(|event| event.0).collect();
    assert_eq!((sequences, &reported[0].1["verdict"]), (vec![2, 4], &json!("wrong_answer")));
    let kept = "select repaired_by, reason, payload_before, payload_after ->> 'verdict' from outbox_repairs";
    assert_eq!(relay.database.row(kept).await, "ann a bug [1] wrong_answer");
    let refused = repair(relay, row.event_id, &good).await;
    assert_eq!(refused, Ok(Answered::Refused("it is not in quarantine".to_owned())));
    let record =
        "select action, outcome, details ->> 'count' from operator_actions where action like 'outbox%' order by at";
    assert_eq!(relay.database.rows(record).await, ["outbox.repair done 1", "outbox.repair it is not in quarantine 0"]);
}

#[actix::test]
async fn later_events_flow_after_a_skip_and_a_late_publisher_cannot_mark_what_was_skipped() {
    let relay = &TestApp::builder().by_hand().await;
    broken(relay).await;
    let row = row(relay).await;
    let dry = Skip { dry_run: true, ..SKIP };
    let pool = relay.database.pool.clone();
    assert_eq!(quarantine::skip(&pool, &[row.event_id], &dry).await.unwrap(), [Answered::Done(())]);
    relay.round().await;
    assert!(reported(relay).await.is_empty(), "a dry run changes nothing");
    let fence = relay.database.row("select claim_fence from outbox_events where quarantined_at is not null").await;
    let foreign = [Answered::Missing, Answered::Missing];
    let other = Skip { tenant: "other", ..SKIP };
    assert_eq!(quarantine::skip(&pool, &[row.event_id, Uuid::nil()], &other).await.unwrap(), foreign);
    assert_eq!(quarantine::skip(&pool, &[row.event_id], &SKIP).await.unwrap(), [Answered::Done(())]);
    let late = Published {
        event_id: row.event_id,
        fence: judge_relay_protocol::Fence(fence.parse().unwrap()),
        stream_id: "1-1".to_owned(),
    };
    assert_eq!(outbox::mark_published(&pool, &[late]).await.unwrap(), 0);
    relay.run_until_settled().await;
    assert_eq!(reported(relay).await.iter().map(|event| event.0).collect::<Vec<_>>(), [4]);
    let kept = "select last_error from outbox_events where superseded_at is not null and destination = 'events'";
    assert_eq!(relay.database.row(kept).await, "skipped by ann: of no use; was: its payload is not a JSON object");
    let record = "select action, outcome, details ->> 'count' from operator_actions where action like 'outbox%'";
    assert_eq!(relay.database.row(record).await, "outbox.skip done 1");
}

#[actix::test]
async fn after_a_redrive_a_row_that_is_whole_by_then_goes_out_in_its_place() {
    let relay = &TestApp::builder().by_hand().await;
    let id = broken(relay).await;
    let good = payload(&row(relay).await, "wrong_answer").to_string();
    let set = "update outbox_events set payload = $1::text::jsonb where quarantined_at is not null";
    relay.database.client.execute(set, &[&good]).await.unwrap();
    relay.database.redrive(id).await;
    relay.run_until_settled().await;
    assert_eq!(reported(relay).await.iter().map(|event| event.0).collect::<Vec<_>>(), [2, 4]);
}

async fn claimed(database: &TestDatabase) -> Leased {
    let rooms = [(Destination::of_lane("default"), 1)];
    outbox::claim_lanes(&database.pool, Uuid::from_u128(1), LEASE, &rooms).await.unwrap().remove(0)
}

#[tokio::test]
async fn an_intent_that_its_submission_waits_for_cannot_be_skipped_only_repaired_or_overtaken() {
    let database = TestDatabase::fresh().await;
    let submission = database.submit(1).await[0];
    let leased = claimed(&database).await;
    let poison =
        Unpublished { event_id: leased.event_id, fence: leased.fence, error: "no".to_owned(), is_poison: true };
    outbox::release(&database.pool, &[poison], LEASE).await.unwrap();
    let row = quarantine::list(&database.pool, TENANT, Some("problem"), None, 10).await.unwrap().remove(0);
    assert!(row.blocks_judging && row.blocked_events == 0, "{row:?}");
    assert_eq!(quarantine::list(&database.pool, TENANT, Some("other"), None, 10).await.unwrap(), []);
    let skipped = quarantine::skip(&database.pool, &[leased.event_id], &SKIP).await.unwrap();
    assert!(
        matches!(&skipped[0], Answered::Refused(why) if why.contains("cannot be judged without it")),
        "{skipped:?}"
    );
    let record = "select outcome, details ->> 'count' from operator_actions";
    assert!(database.row(record).await.ends_with("cancel the submission 0"));

    let repair = Repair { tenant: TENANT, by: "ann", event_id: leased.event_id, payload: "{}", reason: None };
    assert_eq!(quarantine::repair(&database.pool, &repair).await.unwrap(), Ok(Answered::Done(())));
    assert_eq!(claimed(&database).await.event_id, leased.event_id, "it is due in its place");
    let entry = database.entry(submission).await;
    let attempt = database.begin(&[entry]).await.remove(0);
    database.apply(&[finish(&attempt, "Accepted")]).await;
    database.publish_the_rest().await;
    assert_eq!(violations(&database.client).await, Vec::<String>::new());
}

#[tokio::test]
async fn the_command_line_lists_shows_repairs_and_skips() {
    let database = TestDatabase::fresh().await;
    for key in ["one", "other"] {
        database.judged(new_submission(key), "Accepted").await;
    }
    let quarantine = "update outbox_events set quarantined_at = clock_timestamp(), last_error = 'no'
                      where destination = 'events'";
    database.execute(quarantine).await;
    let (rows, code) = json_of(&database, &["quarantine", "--json", "list"]);
    assert_eq!((rows.as_array().unwrap().len(), code), (2, 0), "{rows}");
    let (first, other) = (rows[0]["event_id"].as_str().unwrap(), rows[1]["event_id"].as_str().unwrap());
    assert_eq!(json_of(&database, &["quarantine", "--json", "list", "--after", first]).0[0]["event_id"], other);
    database.execute(&format!("update outbox_events set payload = '7' where event_id = '{first}'")).await;
    assert_eq!(json_of(&database, &["quarantine", "--json", "show", first]).0["payload"], 7);
    let text = String::from_utf8(run(&database, &["quarantine", "list"]).stdout).unwrap();
    assert!(text.starts_with("event") && text.contains("SubmissionJudged"), "{text}");

    let file = tempfile::NamedTempFile::new().unwrap();
    let path = file.path().to_str().unwrap();
    let repair = ["quarantine", "--json", "repair", first, "--payload", path];
    std::fs::write(&file, "{}").unwrap();
    let (refused, code) = json_of(&database, &repair);
    assert!(code == 1 && refused["refused"].as_str().unwrap().contains("payload $.verdict"), "{refused}");
    let row = quarantine::read(&database.pool, TENANT, first.parse().unwrap()).await.unwrap().unwrap().0;
    std::fs::write(&file, payload(&row, "accepted").to_string()).unwrap();
    assert_eq!(json_of(&database, &repair), (json!({"event_id": first, "outcome": "repaired"}), 0));
    let skip = ["quarantine", "--json", "skip", other, first, "--reason", "of no use"];
    let (dry, _) = json_of(&database, &[&skip[..], &["--dry-run"]].concat());
    assert_eq!((&dry[0]["outcome"], &dry[1]["outcome"]), (&json!("found"), &json!("refused")));
    let (done, code) = json_of(&database, &skip);
    assert_eq!((&done[0]["outcome"], &done[1]["outcome"], code), (&json!("skipped"), &json!("refused"), 1));
    assert_eq!(database.row("select count(*) from outbox_events where quarantined_at is not null").await, "0");
    database.publish_the_rest().await;
    assert_eq!(violations(&database.client).await, Vec::<String>::new());
}

const QUARANTINED: &str = "select count(quarantined_at) from outbox_events";

#[tokio::test]
async fn a_late_verdict_ends_the_quarantine_of_its_intent() {
    let database = TestDatabase::fresh().await;
    for (is_live, is_quarantined_first) in [(false, true), (false, false), (true, true)] {
        let attempt = database.accepted(database.submit(1).await[0]).await;
        if !is_live {
            database.apply(&[finish(&attempt, "SystemError")]).await;
        }
        // The retry is due; or the mark of the live attempt's intent was lost.
        let due = "update outbox_events set available_at = occurred_at, published_at = null, stream_id = null
                   where occurred_at = (select max(occurred_at) from outbox_events)";
        database.execute(due).await;
        let row = claimed(&database).await;
        let poison =
            [Unpublished { event_id: row.event_id, fence: row.fence, error: "no".to_owned(), is_poison: true }];
        if is_quarantined_first {
            outbox::release(&database.pool, &poison, LEASE).await.unwrap();
            assert_eq!(database.row(QUARANTINED).await, "1");
        }
        database.apply(&[finish(&attempt, "Accepted")]).await;
        outbox::release(&database.pool, &poison, LEASE).await.unwrap();
        assert_eq!(database.row(QUARANTINED).await, "0", "live: {is_live}, quarantined first: {is_quarantined_first}");
    }
}

#[actix::test]
async fn a_row_with_an_unknown_destination_is_quarantined_and_a_redrive_corrects_it() {
    let relay = &TestApp::builder().by_hand().await;
    let unknown = ["", "Events", "events ", "judge:", "judge:defaul", "judge:default2", "results", "评测"];
    for destination in unknown.into_iter().chain(["judge:contest", "judge:default", "judge:rejudge"]) {
        let id = relay.submit("// verdict: ac").await;
        let changed = format!("update outbox_events set destination = '{destination}' where aggregate_id = '{id}'");
        relay.database.execute(&changed).await;
    }
    relay.reconcile().await;
    let rows = quarantine::list(&relay.database.pool, TENANT, None, None, 100).await.unwrap();
    assert_eq!(rows.iter().rev().map(|row| &*row.destination).collect::<Vec<_>>(), unknown);
    for row in rows {
        assert!(row.reason.unwrap().contains(&format!("destination \"{}\"", row.destination)));
        relay.database.redrive(SubmissionId(row.submission_id.unwrap())).await;
    }
    relay.reconcile().await;
    assert_eq!(relay.database.row(QUARANTINED).await, "0");
    relay.run_until_settled().await;
}
