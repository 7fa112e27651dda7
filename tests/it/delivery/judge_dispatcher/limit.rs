//! JudgeDispatcher: which jobs occupy the limit on unstarted jobs.

use judge_relay_fake_controller::{LoseAnswer, When};
use judge_relay_protocol::{CallbackKind, Destination, SubmissionId};
use judge_relay_store::delivery::controller::in_flight;

use super::hold_judging;
use crate::harness::app::post_to;
use crate::harness::app::{Builder, ByHand, TestApp};
use crate::harness::engine::with_source;
use crate::harness::seed::{CASES, finish_body};

fn limited() -> Builder {
    TestApp::builder().variable("JUDGE_RELAY_RESERVE_MIN", "1")
}

/// Jobs in flight, and how many of them have not started.
async fn counts(relay: &TestApp<ByHand>) -> (usize, usize) {
    let count = in_flight::count(&relay.database.pool).await.unwrap();
    (count.jobs.len(), relay.controller().await.unstarted)
}

async fn call_back(relay: &TestApp<ByHand>, id: SubmissionId, kind: CallbackKind) {
    let body = match kind {
        CallbackKind::Update => br#"{"state":"preparing"}"#.to_vec(),
        CallbackKind::Finish => finish_body(&["Accepted"; CASES]),
    };
    let url = relay.callback_url(id, kind).await;
    assert_eq!(post_to(&url, body).await.status, 200);
}

#[actix::test]
async fn one_job_waits_at_the_controller_a_few_in_the_stream_and_a_contest_submission_is_next() {
    let relay = &limited().by_hand().await;
    hold_judging(relay);
    let ids = relay.database.submit(30).await;
    relay.publish().await;
    assert_eq!(relay.engine().streams.depth(&Destination::of_lane("default")).await.unwrap().length, 4);
    assert_eq!(relay.process.dispatcher_state.pass().await.unwrap(), 1);
    let mut urgent = with_source("// verdict: ac");
    urgent.lane = "contest".to_owned();
    let urgent = relay.submit_item(urgent).await;
    call_back(relay, ids[0], CallbackKind::Update).await;
    relay
        .rounds_until(
            "select submission_id from judge_attempts order by started_at offset 1 limit 1",
            &urgent.to_string(),
        )
        .await;
}

#[actix::test]
async fn a_rejected_request_occupies_nothing_and_an_unanswered_one_a_place_until_a_later_job_starts() {
    let relay = &limited().by_hand().await;
    hold_judging(relay);
    let bad = relay.send("// verdict: status 500").await;
    assert_eq!(counts(relay).await, (0, 0));
    relay.database.cancel(bad).await;
    relay.fake().set(|s| s.create_lose_answer = When::Next(1).with(LoseAnswer::Close));
    let unanswered = relay.send("// verdict: ac").await;
    assert_eq!(counts(relay).await, (1, 1));
    // Nothing starts, so after a while one job goes beyond the limit.
    let later = relay.submit("// verdict: ac").await;
    relay.rounds_until("select count(*) from judge_attempts where state = 'accepted'", "1").await;
    assert_eq!(counts(relay).await, (2, 2));
    call_back(relay, later, CallbackKind::Update).await;
    relay.rounds_until("select state from judge_attempts where overtaken_at is not null", "ambiguous").await;
    assert_eq!(counts(relay).await, (2, 0));
    for (seconds, standing) in [(60, "judging 1 ∅"), (81, "pending 1 ∅")] {
        relay
            .database
            .execute(&format!("update judge_attempts set overtaken_at = clock_timestamp() - interval '{seconds} s'"))
            .await;
        relay.reconcile().await;
        assert_eq!(relay.standing(unanswered).await, standing, "after {seconds} s");
    }
    assert_eq!(relay.standing(later).await, "judging 1 ∅");
}

#[actix::test]
async fn a_cancelled_or_rejudged_job_is_in_flight_until_its_finish_or_its_loss() {
    let relay = &TestApp::builder().by_hand().await;
    hold_judging(relay);
    let cancelled = relay.send("// verdict: ac").await;
    let rejudged = relay.send("// verdict: ac").await;
    relay.database.cancel(cancelled).await;
    relay.database.rejudge(rejudged).await;
    relay.reconcile().await;
    assert_eq!(counts(relay).await, (2, 2));
    call_back(relay, cancelled, CallbackKind::Update).await;
    relay.until("select count(progress_at) from judge_attempts", "1").await;
    assert_eq!(counts(relay).await, (2, 1));
    call_back(relay, cancelled, CallbackKind::Finish).await;
    relay.until("select count(*) from withdrawn_jobs", "1").await;
    relay.database.execute("update judge_attempts set overtaken_at = clock_timestamp() - interval '81 s'").await;
    relay.reconcile().await;
    assert_eq!(counts(relay).await, (0, 0));
    assert_eq!(relay.database.row("select count(*) from outbox_events where cause = 'deadline'").await, "0");
}

#[actix::test]
async fn without_updates_only_the_cap_applies_and_that_is_reported() {
    let relay = &limited().by_hand().await;
    relay.fake().set(|s| s.judge_updates = false);
    relay.database.submit(3).await;
    relay.rounds_until("select model -> 'reserve' ->> 'bare_verdicts' from controller_state", "3").await;
    assert!(relay.controller().await.updates_missing);
    hold_judging(relay);
    relay.database.submit(40).await;
    relay.rounds_until("select count(*) from judge_attempts where state = 'accepted'", "40").await;
}
