//! Rejudge and cancel: the current verdict stays until the new verdict, counters move by the difference, late results
//! change nothing.

mod batches;
mod cancel;
mod command_line;
mod disqualifications;
mod exclusions;
mod filters;
mod first_solves;
mod overlaps;
mod patches;
mod scores;
mod shadows;
mod unfinished;
mod versions;
mod waiting;

use std::assert_matches;

use judge_relay_protocol::submission::Applied;
use judge_relay_protocol::{Destination, Generation, SubmissionId, Verdict};
use judge_relay_store::audit::Answered;
use judge_relay_store::delivery::attempts;
use judge_relay_store::delivery::outbox::claim_lanes;
use judge_relay_store::delivery::submissions::NewSubmission;
use judge_relay_store::delivery::transitions::{RejudgeItem, RejudgeOrder};
use judge_relay_store::operator::rejudge;

use crate::harness::app::TestApp;
use crate::harness::database::TestDatabase;
use crate::harness::engine::PATIENCE;
use crate::harness::seed::{TENANT, attempt_rules, finish, new_submission, request_text, unknown_attempt};
use crate::harness::settled::violations;

const STANDING: &str = "select state, generation, last_generation, verdict, verdict_generation, lane from submissions";

fn scoped(key: &str) -> NewSubmission {
    let mut item = new_submission(key);
    (item.contest_id, item.course_id) = (Some("contest".to_owned()), Some("course".to_owned()));
    item
}

/// The request with a zip, so that any cases have their files.
fn with_data(request: &str) -> String {
    request.replacen('{', r#"{"data":{"type":"url","url":"http://example.com/tests.zip"},"#, 1)
}

impl TestDatabase {
    async fn assert_well(&self) {
        self.publish_the_rest().await;
        assert_eq!(violations(&self.client).await, Vec::<String>::new());
    }

    /// Rejudges and judges again.
    async fn judged_again(&self, submission: SubmissionId, kind: &str) {
        self.rejudge(submission).await;
        let attempt = self.accepted(submission).await;
        assert!(matches!(self.apply(&[finish(&attempt, kind)]).await[0], Applied::Verdict(_)));
    }
}

#[tokio::test]
async fn the_current_verdict_stays_until_the_verdict_of_the_new_generation() {
    let database = TestDatabase::fresh().await;
    let old = database.judged(scoped("key"), "Accepted").await;
    let counters = "select (select accepts from user_stats_now), (select accepts from problem_stats_now)";
    assert_eq!(database.rejudge(old.submission).await, Generation(2));
    assert_eq!(database.row(STANDING).await, "pending 2 2 accepted 1 rejudge");
    assert_eq!(database.row(counters).await, "1 1");
    assert_eq!(
        database
            .row("select destination, cause, generation from outbox_events order by aggregate_sequence desc limit 1")
            .await,
        "judge:rejudge rejudge 2"
    );
    let new = database.accepted(old.submission).await;
    assert_eq!(new.body, old.body, "the same text is judged");
    assert_eq!(database.apply(&[finish(&old, "Accepted")]).await, [Applied::Stale]);
    assert_eq!(database.apply(&[finish(&new, "WrongAnswer")]).await, [Applied::Verdict(Verdict::WrongAnswer)]);
    assert_eq!(database.row(STANDING).await, "judged 2 2 wrong_answer 2 rejudge");
    assert_eq!(database.row(counters).await, "0 0");
    database.assert_well().await;
}

#[tokio::test]
async fn accepted_wrong_accepted_keeps_the_first_accepted_time_and_counts_once() {
    let database = TestDatabase::fresh().await;
    let submission = database.judged(scoped("key"), "Accepted").await.submission;
    let first = "select scope_kind, accepted_count, first_accepted_at from first_accepts_now order by 1";
    let times = database.rows(first).await;
    assert_eq!(times.len(), 3);
    database.judged_again(submission, "WrongAnswer").await;
    database.assert_well().await;
    let gone = "select count(*) from first_accepts_now where accepted_count = 0";
    assert_eq!(database.row(gone).await, "3");
    database.judged_again(submission, "Accepted").await;
    assert_eq!(database.rows(first).await, times);
    database.assert_well().await;
}

#[tokio::test]
async fn rejudges_across_compile_errors_and_second_submissions_leave_the_counters_as_a_recount_has_them() {
    let database = TestDatabase::fresh().await;
    let one = database.judged(scoped("one"), "CompileError").await.submission;
    let other = database.judged(scoped("other"), "Accepted").await.submission;
    for (submission, kind) in
        [(one, "Accepted"), (other, "CompileError"), (one, "WrongAnswer"), (one, "CompileError"), (other, "Accepted")]
    {
        database.judged_again(submission, kind).await;
        database.assert_well().await;
    }
}

#[tokio::test]
async fn a_rejudge_supersedes_what_waits_closes_what_is_in_flight_and_resolves_what_was_parked() {
    let database = TestDatabase::fresh().await;
    let waiting = database.submit(1).await[0];
    let sent = database.submit(1).await[0];
    let attempt = database.accepted(sent).await;
    let parked = database.parked(new_submission("parked")).await.submission;
    for submission in [waiting, sent, parked] {
        assert_eq!(database.rejudge(submission).await, Generation(2));
    }
    let superseded = "select count(*) from outbox_events where superseded_at is not null";
    assert_eq!(database.row(superseded).await, "1");
    assert_eq!(
        database
            .row("select close_reason from judge_attempts where generation = 1 and close_reason <> 'refused'")
            .await,
        "rejudged"
    );
    assert_eq!(database.row("select resolved_by, resolution from dead_letters").await, "the test rejudged");
    assert_eq!(database.apply(&[finish(&attempt, "Accepted")]).await, [Applied::Stale]);
    for submission in [waiting, sent, parked] {
        let attempt = database.accepted(submission).await;
        database.apply(&[finish(&attempt, "Accepted")]).await;
    }
    database.assert_well().await;
}

#[tokio::test]
async fn a_rejudge_that_parks_leaves_the_previous_verdict() {
    let database = TestDatabase::fresh().await;
    let submission = database.judged(scoped("key"), "Accepted").await.submission;
    database.rejudge(submission).await;
    database.park(submission).await;
    assert_eq!(database.row(STANDING).await, "parked 2 2 accepted 1 rejudge");
    database.assert_well().await;
}

#[tokio::test]
async fn a_patched_text_is_pinned_to_its_generation_and_its_facts_are_used() {
    let database = TestDatabase::fresh().await;
    let [two, three] = [2, 3].map(|cases| with_data(&request_text(cases)));
    let submission =
        database.judged(NewSubmission { request: two.clone(), ..new_submission("key") }, "Accepted").await.submission;
    let (from, body) = rejudge::request(&database.pool, TENANT, submission).await.unwrap().unwrap();
    let patch =
        format!("{{\"test\":{}}}", request_text(3).split("\"test\":").nth(1).unwrap().strip_suffix('}').unwrap());
    let patch = judge_relay_protocol::heng::request::Patch::parse(patch.as_bytes()).unwrap();
    let request = patch.apply(&body.unwrap()).unwrap();
    let command = RejudgeOrder { tenant: TENANT, lane: rejudge::LANE, by: "ann", patch: None, reason: None };
    let item = RejudgeItem { submission, from, request: Some(request.into()) };
    assert_eq!(rejudge::rejudge(&database.pool, item, &command).await.unwrap(), Answered::Done(Generation(2)));
    let requests = "select generation, case_count, length(body) from judge_requests order by 1";
    let [old, new] = [two.len(), three.len()];
    assert_eq!(database.rows(requests).await, [format!("1 2 {old}"), format!("2 3 {new}")]);

    // Two accepted cases are not enough any more.
    let attempt = database.accepted(submission).await;
    assert_eq!(attempt.body, three);
    assert!(matches!(database.apply(&[finish(&attempt, "Accepted")]).await[0], Applied::Retry(_)));

    // The next rejudge judges what was judged last.
    assert_eq!(database.rejudge(submission).await, Generation(3));
    assert_eq!(database.accepted(submission).await.body, three);
}

#[tokio::test]
async fn a_generation_that_moved_on_is_not_rejudged_from_an_old_look() {
    let database = TestDatabase::fresh().await;
    let submission = database.submit(1).await[0];
    database.rejudge(submission).await;
    let command = RejudgeOrder { tenant: TENANT, lane: rejudge::LANE, by: "ann", patch: None, reason: None };
    let item = RejudgeItem { submission, from: Generation(1), request: None };
    let answer = rejudge::rejudge(&database.pool, item, &command).await.unwrap();
    assert_matches!(answer, Answered::Refused(_));
    assert_eq!(database.row("select generation, last_sequence from submissions").await, "2 2");
}

#[tokio::test]
async fn a_rejudge_numbers_above_a_generation_that_only_a_finish_remembers() {
    let database = TestDatabase::fresh().await;
    let submission = database.judged(new_submission("key"), "Accepted").await.submission;
    let forgotten = unknown_attempt(submission, 4);
    assert_eq!(database.apply(&[finish(&forgotten, "WrongAnswer")]).await, [Applied::Future]);
    assert_eq!(database.rejudge(submission).await, Generation(5));
    let attempt = database.accepted(submission).await;
    assert_eq!(database.apply(&[finish(&forgotten, "WrongAnswer")]).await, [Applied::Stale]);
    database.apply(&[finish(&attempt, "Accepted")]).await;
    database.assert_well().await;
}

#[tokio::test]
async fn an_entry_of_the_generation_before_begins_nothing() {
    let database = TestDatabase::fresh().await;
    let submission = database.submit(1).await[0];
    let entry = database.entry(submission).await;
    database.rejudge(submission).await;
    let begun = attempts::begin(&database.pool, &[entry], &attempt_rules()).await.unwrap();
    assert_eq!(begun, [attempts::Begun::NoNeed(judge_relay_protocol::submission::NoNeed::Superseded)]);
}

#[actix::test]
async fn a_rejudged_submission_goes_the_whole_way_through_the_relay() {
    let relay = &TestApp::builder().by_hand().await;
    let id = relay.submit("// verdict: wa").await;
    relay.run_until_settled().await;
    relay.database.rejudge(id).await;
    relay.run_until_settled().await;
    let standing = "select state, generation, verdict, verdict_generation from submissions";
    assert_eq!(relay.database.row(standing).await, "judged 2 wrong_answer 2");
    let reported =
        "select generation, event_type from outbox_events where destination = 'events' order by aggregate_sequence";
    assert_eq!(relay.database.rows(reported).await, ["1 SubmissionJudged", "2 SubmissionJudged"]);
}

#[tokio::test]
async fn a_parked_or_cancelled_submission_without_a_verdict_keeps_its_lane() {
    let database = TestDatabase::fresh().await;
    let in_contest = |key| NewSubmission { lane: "contest".to_owned(), ..new_submission(key) };
    let parked = database.parked(in_contest("parked")).await.submission;
    let cancelled = database.submit_all(&[in_contest("cancelled")]).await[0];
    database.cancel(cancelled).await;
    for id in [parked, cancelled] {
        database.rejudge(id).await;
    }
    assert_eq!(database.rows("select state, lane from submissions").await, ["pending contest"; 2]);
    assert_eq!(
        database.rows("select destination from outbox_events where cause = 'rejudge'").await,
        ["judge:contest"; 2]
    );
}

#[tokio::test]
async fn a_submission_that_waits_for_its_first_verdict_keeps_its_place() {
    let database = TestDatabase::fresh().await;
    let mut waiting = Vec::new();
    for second in 0..6 {
        let mut item = new_submission(&second.to_string());
        item.id.0 = uuid::Uuid::new_v7(uuid::Timestamp::from_unix(uuid::NoContext, 1_700_000_000 + second, 0));
        (item.user_id, item.lane) = (second.to_string(), "contest".to_owned());
        waiting.extend(database.submit_all(&[item]).await);
    }
    for id in waiting[..3].iter().rev() {
        database.rejudge(*id).await;
    }
    assert_eq!(order_in(&database, "contest").await, waiting);
}

#[tokio::test]
async fn a_rejudge_waits_behind_its_users_submissions() {
    let database = TestDatabase::fresh().await;
    let old = database.judged(new_submission("old"), "Accepted").await.submission;
    let new = database.submit_all(&[NewSubmission { lane: "rejudge".to_owned(), ..new_submission("new") }]).await[0];
    database.rejudge(old).await;
    assert_eq!(order_in(&database, "rejudge").await, [new, old]);
}

/// The order in which the submissions of a lane leave.
async fn order_in(database: &TestDatabase, lane: &str) -> Vec<SubmissionId> {
    let rooms = [(Destination::of_lane(lane), 99)];
    let claimed = claim_lanes(&database.pool, uuid::Uuid::nil(), PATIENCE, &rooms).await.unwrap();
    claimed.iter().map(|row| SubmissionId(row.aggregate_id)).collect()
}
