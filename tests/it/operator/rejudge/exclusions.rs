//! Exclusion: counters follow, history stays, consumers are told in a way that older ones can ignore.

use judge_relay_protocol::{Destination, SubmissionId};
use judge_relay_store::audit::Answered;
use judge_relay_store::delivery::counters;
use judge_relay_store::operator::exclusions::{self, ExclusionChange, ExclusionOrder};
use serde_json::{Value, json};

use super::first_solves::by;
use crate::harness::app::TestApp;
use crate::harness::command::json_of;
use crate::harness::database::TestDatabase;
use crate::harness::seed::{TENANT, finish};

pub(super) async fn change(database: &TestDatabase, id: SubmissionId, change: ExclusionChange) -> Answered<()> {
    let command = ExclusionOrder { change, tenant: TENANT, by: "ann", reason: None, target: "one" };
    exclusions::change(&database.pool, &[id], &command).await.unwrap().remove(0)
}

#[tokio::test]
async fn counters_follow_an_exclusion_from_every_kind_of_verdict_to_every_other() {
    let database = TestDatabase::fresh().await;
    let id = database.judged(by("jury"), "Accepted").await.submission;
    database.judged(by("bob"), "Accepted").await;
    let (a, w, c) = ("Accepted", "WrongAnswer", "CompileError");
    for kind in [a, w, w, c, c, a, c, w, a] {
        let (one, other) = tokio::join!(
            change(&database, id, ExclusionChange::Exclude),
            change(&database, id, ExclusionChange::Exclude)
        );
        assert_ne!(one, other, "only one of two takes effect");
        database.assert_well().await;
        database.judged_again(id, kind).await;
        counters::sum(&database.pool, 1).await.unwrap();
        assert_eq!(database.row("select submits, accepts from problem_stats_now").await, "1 1");
        assert_eq!(database.first().await, "bob f");
        database.assert_well().await;
        assert_eq!(change(&database, id, ExclusionChange::Include).await, Answered::Done(()));
        assert_eq!(database.first().await, if kind == a { "jury f" } else { "bob f" });
        database.assert_well().await;
    }
}

#[tokio::test]
async fn a_submission_is_excluded_in_every_state() {
    let database = TestDatabase::fresh().await;
    let ids = database.submit_all(&[by("waiting"), by("judging"), by("cancelled"), by("parked")]).await;
    let [waiting, judging, cancelled, parked] = ids[..] else { panic!("{ids:?}") };
    let rejudged = database.judged(by("rejudged"), "Accepted").await.submission;
    database.judged(by("bob"), "Accepted").await;
    let attempt = database.accepted(judging).await;
    database.cancel(cancelled).await;
    database.park(parked).await;
    database.rejudge(rejudged).await;
    for id in [waiting, judging, cancelled, parked, rejudged] {
        assert_eq!(change(&database, id, ExclusionChange::Exclude).await, Answered::Done(()));
    }
    assert_eq!(database.first().await, "bob f");
    let notified = "select payload ->> 'user_id' from outbox_events where payload ? 'change' order by 1";
    assert_eq!(database.rows(notified).await, ["cancelled", "parked", "rejudged"]);

    database.apply(&[finish(&attempt, "Accepted")]).await;
    database.rejudge(cancelled).await;
    database.redrive(parked).await;
    for id in [waiting, cancelled, parked, rejudged] {
        database.accept(id).await;
    }
    assert_eq!(database.row("select count(*) from submissions where state = 'judged'").await, "6");
    assert_eq!(database.row("select submits, accepts from problem_stats_now").await, "1 1");
    database.assert_well().await;
}

#[actix::test]
async fn consumers_are_notified_without_a_new_event_type_or_a_second_verdict() {
    let relay = &TestApp::builder().by_hand().await;
    let id = relay.submit("// verdict: ac").await;
    relay.run_until_settled().await;
    change(&relay.database, id, ExclusionChange::Exclude).await;
    relay.database.rejudge(id).await;
    change(&relay.database, id, ExclusionChange::Include).await;
    change(&relay.database, id, ExclusionChange::Exclude).await;
    relay.run_until_settled().await;
    change(&relay.database, id, ExclusionChange::Include).await;
    relay.run_until_settled().await;
    let key = relay.engine().streams.key(&Destination::EVENTS);
    let mut redis = relay.raw_redis().await;
    let range: redis::streams::StreamRangeReply =
        redis::cmd("XRANGE").arg(key).arg("-").arg("+").query_async(&mut redis).await.unwrap();
    let event = |entry: &redis::streams::StreamId| {
        let payload: Value = serde_json::from_str(&entry.get::<String>("payload").unwrap()).unwrap();
        let fields = ["generation", "excluded", "change", "state", "standing_verdict", "standing_verdict_generation"];
        json!([entry.get::<String>("event_type"), fields.map(|name| &payload[name])])
    };
    let expected = json!([
        ["SubmissionJudged", [1, false, null, null, null, null]],
        ["SubmissionCancelled", [2, true, "excluded", "judged", "accepted", 1]],
        ["SubmissionCancelled", [1, false, "included", "pending", "accepted", 1]],
        ["SubmissionCancelled", [1, true, "excluded", "pending", "accepted", 1]],
        ["SubmissionJudged", [3, true, null, null, null, null]],
        ["SubmissionCancelled", [4, false, "included", "judged", "accepted", 3]],
    ]);
    assert_eq!(range.ids.iter().map(event).collect::<Value>(), expected);
}

#[tokio::test]
async fn the_command_line_excludes_an_account_whether_or_not_it_is_judged_yet() {
    let database = TestDatabase::fresh().await;
    let id = database.judged(by("jury"), "Accepted").await.submission.to_string();
    database.judged(by("bob"), "Accepted").await;
    let open = database.submit_all(&[by("jury"), by("jury")]).await;
    database.cancel(open[0]).await;
    assert_eq!(json_of(&database, &["exclude", "--json", "--reason", "no condition"]).1, 1);
    let expected = json!([
        {"id": open[1], "outcome": "excluded", "reason": null},
        {"id": id, "outcome": "excluded", "reason": null},
    ]);
    assert_eq!(json_of(&database, &["exclude", "--json", "--user", "jury", "--reason", "jury"]), (expected, 0));
    assert_eq!(
        json_of(&database, &["include", "--json", "--problem", "problem", "--dry-run"]).0["examples"],
        json!([open[1], id])
    );
    assert_eq!(json_of(&database, &["include", "--json", &id]).1, 0);
    let (shown, _) = json_of(&database, &["submissions", "--json", "show", &id]);
    let events: Vec<&str> =
        shown["timeline"].as_array().unwrap().iter().filter_map(|one| one["event"].as_str()).collect();
    assert!(events.ends_with(&["excluded", "included"]) && events.contains(&"applied"), "{events:?}");
    let audit = "select action, details ->> 'reason' from operator_actions where action like '%clude' order by at";
    assert_eq!(database.rows(audit).await, ["submission.exclude jury", "submission.include ∅"]);
}
