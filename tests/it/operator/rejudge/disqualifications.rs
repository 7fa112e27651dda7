//! Disqualification: it covers later submissions, survives races with them, and restores only what it excluded.

use judge_relay_protocol::SubmissionId;
use judge_relay_store::audit::Answered;
use judge_relay_store::delivery::submissions::NewSubmission;
use judge_relay_store::operator::exclusions::ExclusionChange;
use serde_json::{Value, json};

use super::exclusions::change;
use super::first_solves::by;
use crate::harness::command::json_of;
use crate::harness::database::{TestDatabase, connect, rows};
use crate::harness::seed::{CASES, TENANT, request_text};

const EXCLUDED: &str = "select excluded_at is not null from submissions where user_id = 'jury' order by created_at";

fn command(database: &TestDatabase, line: &str) -> (Value, i32) {
    json_of(database, &Vec::from_iter(line.split(' ').chain(["--json"])))
}

/// Previews and runs the command. Returns the number of submissions, on which both must agree.
fn changed_by(database: &TestDatabase, line: &str) -> Value {
    let preview = command(database, &format!("{line} --dry-run")).0;
    let (done, code) = command(database, line);
    assert_eq!((&preview["submissions"], code), (&done["submissions"], 0), "{line}: {done}");
    done["submissions"].clone()
}

fn elsewhere(user: &str) -> NewSubmission {
    NewSubmission { contest_id: Some("other".to_owned()), course_id: None, ..by(user) }
}

#[tokio::test]
async fn it_covers_its_scope_now_and_later() {
    for scope in ["--contest contest", "--course course"] {
        let database = TestDatabase::fresh().await;
        let inside = || NewSubmission { course_id: Some("course".to_owned()), ..by("jury") };
        database.judged(inside(), "Accepted").await;
        database.judged(elsewhere("jury"), "Accepted").await;
        assert_eq!(changed_by(&database, &format!("disqualify --user jury {scope}")), 1);
        assert_eq!(changed_by(&database, &format!("disqualify --user jury {scope}")), 0);

        let [later, outside] = database.submit_all(&[inside(), elsewhere("jury")]).await[..] else { panic!() };
        database.judged(by("bob"), "Accepted").await;
        assert_eq!(database.rows(EXCLUDED).await, ["t", "f", "t", "f"]);
        assert_eq!(database.first().await, "bob f");
        database.accept(later).await;
        database.accept(outside).await;
        assert_eq!(database.first().await, "bob f");
        let event = format!(
            "select payload -> 'excluded' from outbox_events where aggregate_id = '{later}' and destination = 'events'"
        );
        assert_eq!(database.rows(&event).await, ["true"]);
        database.assert_well().await;

        assert_eq!(command(&database, "reinstate --user jury").1, 1, "that's another disqualification");
        assert_eq!(changed_by(&database, &format!("reinstate --user jury {scope}")), 2);
        assert_eq!(database.first().await, "jury f");
        database.assert_well().await;
    }
}

#[tokio::test]
async fn reinstating_restores_only_what_nothing_else_excludes() {
    let database = TestDatabase::fresh().await;
    let ids = database.submit_all(&[by("jury"), by("jury"), by("jury"), elsewhere("jury")]).await;
    change(&database, ids[0], ExclusionChange::Exclude).await;
    assert_eq!(changed_by(&database, "disqualify --user jury --contest other --reason tester"), 1);
    assert_eq!(changed_by(&database, "disqualify --user jury"), 2);
    assert_eq!(change(&database, ids[1], ExclusionChange::Exclude).await, Answered::Done(()));
    for id in [ids[0], ids[2]] {
        assert!(matches!(change(&database, id, ExclusionChange::Include).await, Answered::Refused(_)));
    }
    assert_eq!(command(&database, "include --user jury --dry-run").0["count"], 0);
    let preview = command(&database, "exclude --user jury --dry-run").0;
    assert_eq!((&preview["count"], &preview["examples"]), (&json!(2), &json!([ids[3], ids[2]])));

    assert_eq!(changed_by(&database, "reinstate --user jury"), 1);
    assert_eq!(database.rows(EXCLUDED).await, ["t", "t", "f", "t"]);
    assert_eq!(command(&database, "include --user jury --dry-run").0["count"], 2);
    let listed = command(&database, "disqualifications").0;
    assert_eq!(json!([listed[0]["contest_id"], listed[0]["reason"], listed[1]]), json!(["other", "tester", null]));
    let audit = "select action from operator_actions where target = 'jury' order by at";
    assert_eq!(database.rows(audit).await, ["user.disqualify", "user.disqualify", "user.reinstate"]);
}

#[tokio::test]
async fn the_verdict_corrects_a_submission_that_commits_after_the_command() {
    let database = TestDatabase::fresh().await;
    database.judged(by("bob"), "Accepted").await;
    let backend = connect(&database.stores.database_url).await;
    let request = request_text(CASES);
    for (verb, is_excluded, accepts) in [("disqualify", "true", "1"), ("reinstate", "false", "3")] {
        let enqueue =
            format!("begin; select enqueue($${request}$$, 'jury', 'problem', '{verb}', tenant => '{TENANT}')");
        let id = SubmissionId(rows(&backend, &enqueue).await[0].parse().unwrap());
        changed_by(&database, &format!("{verb} --user jury"));
        rows(&backend, "commit").await;

        database.accept(id).await;
        let event = format!(
            "select payload -> 'excluded' from outbox_events where aggregate_id = '{id}' and destination = 'events'"
        );
        assert_eq!(database.rows(&event).await, [is_excluded]);
        assert_eq!(database.row("select accepts from problem_stats_now").await, accepts);
        database.assert_well().await;
    }
}

#[tokio::test]
async fn it_reaches_more_submissions_than_fit_in_one_transaction() {
    let database = TestDatabase::fresh().await;
    database.submit_all(&Vec::from_iter((0..501).map(|_| by("jury")))).await;
    assert_eq!(changed_by(&database, "disqualify --user jury"), 501);
    assert_eq!(changed_by(&database, "reinstate --user jury"), 501);
}
