//! Dead letters: a dismissal never leaves a submission waiting without one, and the command line does what the API does.

use judge_relay_protocol::Generation;
use judge_relay_store::audit::Answered;
use judge_relay_store::delivery::dead_letters::{DeadEntry, keep};
use judge_relay_store::operator::dead_letters::{DeadLetterFilter, Dismissal, TenantScope, dismiss, oldest_open};
use serde_json::json;
use uuid::Uuid;

use crate::harness::command::{json_of, run};
use crate::harness::database::TestDatabase;
use crate::harness::seed::{TENANT, finish, new_submission};
use crate::harness::settled::violations;

const WHOSE: TenantScope<'_> = TenantScope { tenant: TENANT, include_unowned: true };
const DISMISSAL: Dismissal<'_> = Dismissal { scope: WHOSE, by: "ann", reason: "seen", target: "it", dry_run: false };

async fn of_nobody(database: &TestDatabase, number: u32) {
    let dead_letter = DeadEntry {
        boundary: "PelReaper",
        cause_class: "undecodable_entry",
        message: "field x is missing".to_owned(),
        stream: "judge:default".to_owned(),
        stream_id: format!("{number}-1"),
        payload: Some(b"{\"a\":\"b\"}".to_vec()),
        submission: None,
    };
    keep(&database.pool, &dead_letter).await.unwrap();
}

async fn dead_letter_ids(database: &TestDatabase) -> Vec<Uuid> {
    database.rows("select id from dead_letters order by id").await.iter().map(|id| id.parse().unwrap()).collect()
}

#[tokio::test]
async fn a_dead_letter_that_a_submission_is_parked_on_stays_open_until_the_submission_moves_on() {
    let database = TestDatabase::fresh().await;
    let submission = database.parked(new_submission("key")).await.submission;
    let ids = dead_letter_ids(&database).await;
    let refused = dismiss(&database.pool, &ids, &DISMISSAL).await.unwrap();
    assert!(matches!(&refused[0].answer, Answered::Refused(why) if why.contains("parked")), "{refused:?}");
    assert_eq!(violations(&database.client).await.len(), 1, "only its event has not left");

    // A dead letter of an earlier generation is nothing that the new one waits on.
    database.execute("update dead_letters set generation = 1").await;
    database.rejudge(submission).await;
    database.execute("update dead_letters set resolved_at = null, resolved_by = null, resolution = null").await;
    database.park(submission).await;
    let ids = dead_letter_ids(&database).await;
    let handled = dismiss(&database.pool, &ids, &DISMISSAL).await.unwrap();
    assert_eq!(handled[0].answer, Answered::Done(()));
    assert!(matches!(handled[1].answer, Answered::Refused(_)), "{handled:?}");
    database.publish_the_rest().await;
    assert_eq!(violations(&database.client).await, Vec::<String>::new());
    let record = "select action, outcome, details ->> 'count', details ->> 'refused' from operator_actions
                  where action like 'dead_letters%' order by at desc limit 1";
    assert_eq!(database.row(record).await, "dead_letters.dismiss done 1 1");
}

#[tokio::test]
async fn a_dismissal_and_a_parking_at_the_same_time_leave_a_dead_letter_for_what_waits() {
    let database = TestDatabase::fresh().await;
    let submission = database.submit(1).await[0];
    let dead_letter = DeadEntry {
        boundary: "PelReaper",
        cause_class: "delivery_budget_spent",
        message: "no".to_owned(),
        stream: "judge:default".to_owned(),
        stream_id: "1-1".to_owned(),
        payload: Some(b"x".to_vec()),
        submission: Some((submission, Generation(1))),
    };
    keep(&database.pool, &dead_letter).await.unwrap();
    database.redrive(submission).await;
    // The same entry is met again while its dead letter of before, reopened here, is being dismissed.
    database.execute("update dead_letters set resolved_at = null, resolved_by = null, resolution = null").await;
    let ids = dead_letter_ids(&database).await;
    let (kept, dismissed) = tokio::join!(keep(&database.pool, &dead_letter), dismiss(&database.pool, &ids, &DISMISSAL));
    kept.unwrap();
    dismissed.unwrap();
    database.publish_the_rest().await;
    assert_eq!(violations(&database.client).await, Vec::<String>::new());
}

#[tokio::test]
async fn a_cause_offers_only_what_can_be_dismissed() {
    let cause = |name: &str| DeadLetterFilter { cause_class: Some(name.to_owned()), ..DeadLetterFilter::default() };
    let database = TestDatabase::fresh().await;
    database.parked(new_submission("parked")).await;
    let judged = database.parked(new_submission("judged")).await;
    database.apply(&[finish(&judged, "Accepted")]).await;
    for number in 0..3 {
        of_nobody(&database, number).await;
    }
    assert_eq!(oldest_open(&database.pool, WHOSE, &cause("refused_400"), false, 10).await.unwrap(), (Vec::new(), 0));
    let (page, number) = oldest_open(&database.pool, WHOSE, &cause("undecodable_entry"), false, 2).await.unwrap();
    assert_eq!((page.len(), number), (2, 3));
    let own = TenantScope { include_unowned: false, ..WHOSE };
    assert_eq!(oldest_open(&database.pool, own, &cause("undecodable_entry"), false, 2).await.unwrap(), (Vec::new(), 0));
    let foreign = Dismissal { scope: own, ..DISMISSAL };
    let handled = dismiss(&database.pool, &page, &foreign).await.unwrap();
    assert!(handled.iter().all(|one| one.answer == Answered::Missing), "{handled:?}");
}

#[tokio::test]
async fn the_command_line_lists_groups_shows_and_dismisses() {
    let database = TestDatabase::fresh().await;
    let parked = database.parked(new_submission("parked")).await.submission.to_string();
    of_nobody(&database, 1).await;
    of_nobody(&database, 2).await;
    let (listed, code) = json_of(&database, &["dead-letters", "--json", "list", "--cause-class", "refused_400"]);
    assert_eq!((&listed[0]["submission_id"], listed.as_array().unwrap().len(), code), (&json!(parked), 1, 0));
    let (page, _) = json_of(&database, &["dead-letters", "--json", "list", "--limit", "1"]);
    let first = page[0]["id"].as_str().unwrap();
    let (next, _) = json_of(&database, &["dead-letters", "--json", "list", "--limit", "1", "--after", first]);
    assert!(next[0]["id"].as_str().unwrap() < first, "{next}");
    let text = String::from_utf8(run(&database, &["dead-letters", "groups"]).stdout).unwrap();
    assert!(text.contains("undecodable_entry  boundary: PelReaper  letters: 2"), "{text}");
    let (shown, _) = json_of(&database, &["dead-letters", "--json", "show", first]);
    assert_eq!((&shown["payload"], &shown["cause_class"]), (&json!("{\"a\":\"b\"}"), &json!("undecodable_entry")));

    let by_cause = ["dead-letters", "--json", "dismiss", "--cause-class", "undecodable_entry", "--reason", "seen"];
    let (dry, _) = json_of(&database, &[&by_cause[..], &["--dry-run"]].concat());
    assert_eq!(dry.as_array().unwrap().iter().filter(|line| line["outcome"] == "found").count(), 2);
    let (done, code) = json_of(&database, &by_cause);
    assert_eq!((done.as_array().unwrap().len(), &done[0]["outcome"], code), (2, &json!("dismissed"), 0));
    let waiting = listed[0]["id"].as_str().unwrap();
    let (refused, code) = json_of(&database, &["dead-letters", "--json", "dismiss", waiting, "--reason", "seen"]);
    assert_eq!((&refused[0]["outcome"], code), (&json!("refused"), 1));
    assert_eq!(run(&database, &["dead-letters", "dismiss", waiting]).status.code(), Some(2), "not without a reason");
    let open = "select cause_class from dead_letters where resolved_at is null";
    assert_eq!(database.row(open).await, "refused_400");
    assert_eq!(
        json_of(&database, &["dead-letters", "--json", "list", "--state", "resolved"]).0.as_array().unwrap().len(),
        2
    );
}
