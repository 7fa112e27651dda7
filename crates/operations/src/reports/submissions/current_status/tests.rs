//! Tests every stage with constructed rows.

use super::*;
use crate::reports::submissions::history::tests::{attempt, dead_letter, intent, journey, later};

fn stage(journey: &Journey) -> Stage {
    current_status(journey).stage
}

#[test]
fn a_fresh_submission_waits_in_the_outbox() {
    let mut journey = journey("pending");
    journey.intents.push(intent("judge:default"));
    let place = current_status(&journey);
    assert_eq!((place.stage, place.next_at), (Stage::WaitingInOutbox, None));
    assert!(place.next.to_string().contains("lane default"), "{}", place.next);
    journey.lane_paused = true;
    assert!(current_status(&journey).next.to_string().contains("paused"));
    (journey.lane_paused, journey.blocked_by) = (false, Some("503 Service Unavailable".to_owned()));
    assert!(
        current_status(&journey).next.to_string().contains("isn't accepting jobs right now (503 Service Unavailable)")
    );
}

#[test]
fn a_leased_intent_names_the_process_and_the_end_of_the_lease() {
    let mut journey = journey("pending");
    let mut leased = intent("judge:default");
    (leased.claimed_host, leased.claim_until) = (Some("pod-7".to_owned()), Some(later(30)));
    journey.intents.push(leased);
    let place = current_status(&journey);
    assert_eq!((place.stage, place.next_at), (Stage::BeingPublished, Some(later(30))));
    assert!(place.holder.to_string().contains("pod-7"), "{}", place.holder);
    journey.intents[0].claim_until = Some(later(-1));
    assert_eq!(stage(&journey), Stage::WaitingInOutbox, "the lease is over");
    journey.intents[0].claim_until = Some(later(7_200));
    assert_eq!(stage(&journey), Stage::WaitingInOutbox, "no lease is that long");
}

#[test]
fn a_submission_held_after_judger_failures_says_what_it_waits_for() {
    let mut journey = journey("pending");
    let mut held = intent("judge:default");
    (held.cause, held.available_at) = ("streak".to_owned(), later(3_600));
    journey.intents.push(held);
    let place = current_status(&journey);
    assert_eq!((place.stage, place.next_at), (Stage::WaitingForRetry, Some(later(3_600))));
    assert!(place.holder.to_string().contains("which doesn't count"), "{}", place.holder);
    assert!(place.next.to_string().contains("the next verdict"), "{}", place.next);
}

#[test]
fn a_retry_says_when_it_is_due_and_why() {
    let mut journey = journey("pending");
    let mut retry = intent("judge:default");
    (retry.cause, retry.available_at) = ("system_error".to_owned(), later(60));
    journey.intents.push(retry);
    let place = current_status(&journey);
    assert_eq!((place.stage, place.next_at), (Stage::WaitingForRetry, Some(later(60))));
    assert!(place.holder.to_string().contains("the judge failed"), "{}", place.holder);
    journey.intents[0].available_at = later(2 * 86_400);
    assert_eq!(stage(&journey), Stage::WaitingInOutbox, "no back-off is that long");
}

#[test]
fn times_from_before_the_clock_was_set_back_are_over() {
    let stage_of = |row| stage(&Journey { intents: vec![row], ..journey("pending") });
    let from_the_future = || IntentRow { occurred_at: later(600), available_at: later(660), ..intent("judge:default") };
    let leased = |at| IntentRow { claimed_at: Some(later(at)), claim_until: Some(later(at + 30)), ..from_the_future() };

    assert_eq!(stage_of(from_the_future()), Stage::WaitingInOutbox);
    assert_eq!(stage_of(leased(700)), Stage::WaitingInOutbox);
    assert_eq!(stage_of(leased(-1)), Stage::BeingPublished, "a new lease holds");
    let released = IntentRow { claim_until: None, ..leased(-1) };
    assert_eq!(stage_of(released), Stage::WaitingInOutbox);
}

#[test]
fn a_published_intent_is_found_by_its_entry() {
    let mut journey = journey("pending");
    let mut published = intent("judge:default");
    (published.published_at, published.stream_id) = (Some(later(-5)), Some("17-0".to_owned()));
    journey.intents.push(published);
    let place = current_status(&journey);
    assert_eq!(place.stage, Stage::InStream);
    assert!(
        place.holder.to_string().contains("17-0") && place.holder.to_string().contains("judge:default"),
        "{}",
        place.holder
    );
}

#[test]
fn events_and_other_generations_do_not_affect_the_stage() {
    let mut journey = journey("pending");
    journey.submission.generation = 2;
    journey.intents.extend([intent("judge:default"), intent("events")]);
    assert_eq!(stage(&journey), Stage::Unheld);
    journey.intents.push(IntentRow { generation: 2, ..intent("judge:default") });
    assert_eq!(stage(&journey), Stage::WaitingInOutbox);
}

#[test]
fn a_quarantined_intent_waits_for_an_operator() {
    let mut journey = journey("pending");
    let mut poison = intent("judge:default");
    (poison.quarantined_at, poison.last_error) = (Some(later(-5)), Some("too large".to_owned()));
    journey.intents.push(poison);
    let place = current_status(&journey);
    assert_eq!(place.stage, Stage::Quarantined);
    assert!(place.holder.to_string().contains("too large"));
}

#[test]
fn a_live_attempt_says_what_is_known_of_it() {
    let mut journey = journey("judging");
    journey.attempts.push(attempt("sending"));
    assert_eq!(stage(&journey), Stage::BeingSent);
    journey.attempts[0] = attempt("ambiguous");
    journey.attempts[0].answer = Some("connection reset".to_owned());
    let place = current_status(&journey);
    assert_eq!((place.stage, place.next_at), (Stage::AnswerAmbiguous, Some(later(100))));
    assert!(place.holder.to_string().contains("connection reset"), "{}", place.holder);
    journey.attempts[0] = attempt("accepted");
    journey.attempts[0].progress = Some("preparing".to_owned());
    let place = current_status(&journey);
    assert_eq!((place.stage, place.next_at), (Stage::AtController, Some(later(100))));
    assert!(place.holder.to_string().contains(&journey.attempts[0].judge_id.simple().to_string()), "{}", place.holder);
    assert!(place.holder.to_string().contains("preparing"), "{}", place.holder);
}

#[test]
fn a_passed_deadline_says_what_to_look_at() {
    let mut journey = journey("judging");
    journey.attempts.push(AttemptRow { deadline_at: later(-1), ..attempt("accepted") });
    assert!(current_status(&journey).next.to_string().contains("BASE_URL"));
}

#[test]
fn a_submission_without_a_live_attempt_is_for_the_reconciler() {
    let mut journey = journey("judging");
    let mut published = intent("judge:default");
    (published.published_at, published.stream_id) = (Some(later(-5)), Some("17-0".to_owned()));
    journey.intents.push(published);
    journey.attempts.push(AttemptRow { close_reason: Some("deadline".to_owned()), ..attempt("closed") });
    assert_eq!(stage(&journey), Stage::Unheld);
}

#[test]
fn a_parked_submission_says_why_and_what_an_operator_can_do() {
    let mut journey = journey("parked");
    journey.dead_letters.push(dead_letter());
    let place = current_status(&journey);
    assert_eq!(place.stage, Stage::Parked);
    assert!(place.holder.to_string().contains("refused_400: test.cases should not be empty"), "{}", place.holder);
    assert!(place.next.to_string().contains("redrive"), "{}", place.next);
}

#[test]
fn a_judged_submission_shows_whether_its_event_has_left() {
    let mut journey = journey("judged");
    journey.intents.push(intent("events"));
    assert!(current_status(&journey).next.to_string().contains("will be published"));
    (journey.intents[0].published_at, journey.intents[0].stream_id) = (Some(later(0)), Some("1-0".to_owned()));
    let place = current_status(&journey);
    assert!(place.holder.to_string().contains("accepted is the verdict"), "{}", place.holder);
    assert!(place.next.to_string().starts_with("Nothing"));
}

#[test]
fn a_cancelled_submission_is_held_by_nobody() {
    assert_eq!(stage(&journey("cancelled")), Stage::Cancelled);
}

#[test]
fn an_undelivered_webhook_is_the_last_step() {
    let next = |submission: &str, delivery: &str, endpoint_is_disabled| {
        let webhook = SubmissionWebhook {
            endpoint: "site".to_owned(),
            endpoint_is_disabled,
            event_type: "SubmissionJudged".to_owned(),
            state: serde_json::from_value(delivery.into()).unwrap(),
            due_at: None,
            last_request: None,
        };
        let mut status = current_status(&journey(submission));
        status.add_webhooks(&[webhook]);
        status.next.text
    };
    assert_eq!(next("judged", "delivered", true), T::NextJudged.into());
    assert_eq!(next("judged", "pending", false), T::NextWebhook.into());
    assert_eq!(next("cancelled", "pending", true), T::NextWebhookDisabled.into());
    assert_eq!(next("judged", "parked", false), T::NextWebhookParked.into());
    assert_eq!(next("judged", "parked", true), T::NextWebhookDisabled.into());
    assert_eq!(next("parked", "pending", false), T::NextParked.into());
}
