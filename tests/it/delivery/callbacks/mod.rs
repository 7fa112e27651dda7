//! The callback endpoint from outside: authentication, and the effect of each callback.

mod bodies;
mod connections;
mod counted;
mod outages;
mod self_test;
mod storm;

use judge_relay_protocol::{CallbackKind, SubmissionId};

use crate::harness::app::{ByHand, TestApp, post_to};
use crate::harness::database::{connect, rows};
use crate::harness::seed::{CASES, finish_body};
use crate::harness::socket::{Socket, status_of};
use crate::harness::wait::Wait;

/// Status and body of an answer.
async fn post(url: &str, body: impl Into<actix_web::web::Bytes>) -> (u16, String) {
    let answer = post_to(url, body.into()).await;
    (answer.status, answer.text)
}

/// Posts until it is stored, as the controller does: on a busy machine a long body may take longer than an answer.
async fn deliver(url: &str, body: &[u8]) {
    let wait = Wait::new();
    loop {
        let (status, text) = post(url, body.to_vec()).await;
        if status == 200 {
            return;
        }
        assert_eq!(status, 503, "{text}");
        wait.pause(text).await;
    }
}

/// A submission at the controller, which never calls back, and where its attempt would be called back.
async fn at_controller(relay: &TestApp<ByHand>) -> (SubmissionId, String) {
    relay.fake().set(|s| s.judge_updates = false);
    let id = relay.send("// verdict: never").await;
    (id, relay.callback_url(id, CallbackKind::Finish).await)
}

fn accepted() -> Vec<u8> {
    finish_body(&["Accepted"; CASES])
}

#[actix::test]
async fn the_answer_comes_after_the_commit() {
    let relay = &TestApp::builder().by_hand().await;
    let (id, url) = at_controller(relay).await;
    let other = connect(&relay.database.stores.database_url).await;
    assert_eq!(post(&url, accepted()).await.0, 200);
    let seen = format!("select state, verdict from submissions where id = '{}'", id.0);
    assert_eq!(rows(&other, &seen).await, ["judged accepted"]);
    assert_eq!(rows(&other, "select disposition, via from results").await, ["applied callback"]);
    relay.run_until_settled().await;
}

#[actix::test]
async fn whatever_is_wrong_with_an_address_the_answer_is_the_same_404_and_nothing_is_touched() {
    let relay = &TestApp::builder().by_hand().await;
    let (id, url) = at_controller(relay).await;
    let (path, query) = url.split_once('?').unwrap();
    let [g, k, t] = query.split('&').collect::<Vec<_>>()[..] else { panic!("{query}") };
    let tag = t.strip_prefix("t=").unwrap();
    let flipped: String = tag.chars().rev().collect();
    let wrong = [
        format!("{path}?{g}&{k}&t={flipped}"),
        format!("{path}?{g}&{k}&t={}", tag.to_uppercase()),
        format!("{path}?{g}&{k}&t={}", &tag[..63]),
        format!("{path}?{g}&k=other&{t}"),
        format!("{path}?g=2&{k}&{t}"),
        format!("{path}?g=01&{k}&{t}"),
        format!("{path}?{k}&{t}"),
        format!("{path}?{g}&{t}"),
        format!("{path}?{g}&{k}"),
        format!("{path}?{query}&{t}"),
        path.to_owned(),
        format!("{}?{query}", path.replace("/finish/", "/update/")),
        format!("{}?{query}", path.to_uppercase().replace("HTTP", "http").replace("/HENG/FINISH/", "/heng/finish/")),
        format!("{}?{query}", path.replace(&id.0.to_string(), &id.0.simple().to_string())),
        format!("{path}0?{query}"),
    ];
    let expected = (404, "no such callback".to_owned());
    for url in wrong {
        assert_eq!(post(&url, accepted()).await, expected, "{url}");
    }
    assert_eq!(relay.standing(id).await, "judging 1 ∅");
    assert_eq!(relay.database.row("select count(*) from results").await, "0");
    // The answer does not wait for the body, which never comes here.
    let (base, route) = path.split_at(path.find("/heng/").unwrap());
    let head = format!("POST {route}?{g}&{k}&t={flipped} HTTP/1.1\r\nhost: relay\r\ncontent-length: 100\r\n\r\n");
    assert_eq!(status_of(&Socket::open(base, &head).await.head().await), 404);
    // The stores are not even asked.
    relay.postgresql.hang();
    relay.redis.hang();
    assert_eq!(post(&format!("{path}?{g}&{k}&t={flipped}"), accepted()).await, expected);
    relay.postgresql.restore();
    relay.redis.restore();
    deliver(&url, &accepted()).await;
    relay.run_until_settled().await;
}

#[actix::test]
async fn the_right_address_is_believed_with_parameters_that_are_not_ours() {
    let relay = &TestApp::builder().by_hand().await;
    let (id, url) = at_controller(relay).await;
    assert_eq!(post(&format!("{url}&utm=1"), accepted()).await.0, 200);
    assert_eq!(relay.standing(id).await, "judged 1 accepted");
    relay.run_until_settled().await;
}

#[actix::test]
async fn eight_identical_finishes_at_once_have_one_effect() {
    let relay = &TestApp::builder().by_hand().await;
    let (id, url) = at_controller(relay).await;
    let all = futures_util::future::join_all((0..8).map(|_| post(&url, accepted()))).await;
    assert!(all.iter().all(|(status, _)| *status == 200), "{all:?}");
    assert_eq!(relay.standing(id).await, "judged 1 accepted");
    assert_eq!(relay.database.row("select submits, accepts from user_stats_now").await, "1 1");
    assert_eq!(relay.database.row("select count(*) from results where disposition = 'applied'").await, "1");
    assert_eq!(relay.database.row("select duplicate_count, conflict_count from judge_attempts").await, "7 0");
    relay.run_until_settled().await;
}

#[actix::test]
async fn a_conflicting_duplicate_is_kept_and_counted_and_changes_nothing() {
    let relay = &TestApp::builder().by_hand().await;
    let (id, url) = at_controller(relay).await;
    assert_eq!(post(&url, accepted()).await.0, 200);
    assert_eq!(post(&url, finish_body(&["WrongAnswer"; CASES])).await.0, 200);
    assert_eq!(relay.standing(id).await, "judged 1 accepted");
    assert_eq!(relay.database.row("select duplicate_count, conflict_count from judge_attempts").await, "0 1");
    let kept = "select string_agg(disposition, ' ' order by disposition) from results";
    assert_eq!(relay.database.row(kept).await, "applied conflicting");
    relay.run_until_settled().await;
}

#[actix::test]
async fn a_finish_of_an_older_generation_is_kept_and_has_no_effect() {
    let relay = &TestApp::builder().by_hand().await;
    let (id, old) = at_controller(relay).await;
    relay.database.rejudge(id).await;
    relay.publish().await;
    relay.dispatch().await;
    let new = relay.callback_url(id, CallbackKind::Finish).await;
    assert_ne!(old, new);
    assert_eq!(post(&old, accepted()).await.0, 200);
    assert_eq!(relay.standing(id).await, "judging 1 ∅");
    assert_eq!(relay.database.row("select disposition from results").await, "stale");
    assert_eq!(post(&new, finish_body(&["WrongAnswer"; CASES])).await.0, 200);
    assert_eq!(relay.standing(id).await, "judged 1 wrong_answer");
    assert_eq!(post(&old, accepted()).await.0, 200, "an older one never overwrites a newer one");
    assert_eq!(relay.standing(id).await, "judged 1 wrong_answer");
    relay.run_until_settled().await;
}

#[actix::test]
async fn an_attempt_that_postgresql_lost_is_created_again_from_its_address() {
    let relay = &TestApp::builder().by_hand().await;
    let (id, url) = at_controller(relay).await;
    relay.database.execute("delete from judge_attempts").await;
    assert_eq!(post(&url, accepted()).await.0, 200);
    assert_eq!(relay.standing(id).await, "judged 1 accepted");
    let row = format!("select state from judge_attempts where submission_id = '{}'", id.0);
    assert_eq!(relay.database.row(&row).await, "finished");
    relay.run_until_settled().await;
}

#[actix::test]
async fn a_system_error_is_tried_again_until_the_budget_is_spent_and_a_late_verdict_ends_the_parking() {
    // The back-off is random, from zero to the base. With a base of seconds it may be over before it is checked.
    let variables = [
        ("JUDGE_RELAY_ATTEMPTS_MAX", "2"),
        ("JUDGE_RELAY_RETRY_BASE_MS", "3600000"),
        ("JUDGE_RELAY_RETRY_MAX_MS", "3600000"),
    ];
    let relay = &TestApp::builder().variables(&variables).by_hand().await;
    let (id, first) = at_controller(relay).await;
    let broken = finish_body(&["SystemError"; CASES]);
    assert_eq!(post(&first, broken.clone()).await.0, 200);
    assert_eq!(relay.standing(id).await, "pending 1 ∅");
    let waits = "select available_at > clock_timestamp() from outbox_events where cause = 'system_error'";
    assert_eq!(relay.database.row(waits).await, "t", "after a back-off");
    assert_eq!(post(&first, broken.clone()).await.0, 200);
    assert_eq!(relay.standing(id).await, "pending 1 ∅", "the same again spends nothing");
    relay.time_passes().await;
    relay.publish().await;
    relay.dispatch().await;
    let second = relay.callback_url(id, CallbackKind::Finish).await;
    assert_ne!(first, second);
    assert_eq!(post(&second, broken).await.0, 200);
    assert_eq!(relay.standing(id).await, "parked 2 ∅");
    relay.run_until_settled().await;
    let dead_letter = "select cause_class, resolution from dead_letters";
    assert_eq!(relay.database.row(dead_letter).await, "attempt_budget_spent ∅");
    // Its first judging comes to an end after all.
    assert_eq!(post(&first, accepted()).await.0, 200);
    assert_eq!(relay.standing(id).await, "judged 2 accepted");
    assert_eq!(relay.database.row(dead_letter).await, "attempt_budget_spent a late verdict came");
    relay.run_until_settled().await;
}

#[actix::test]
async fn an_update_is_progress_and_never_goes_before_a_finish() {
    let relay = &TestApp::builder().by_hand().await;
    let (id, finish) = at_controller(relay).await;
    let update = relay.callback_url(id, CallbackKind::Update).await;
    assert_eq!(post(&update, r#"{"state":"judging"}"#).await.0, 200);
    relay.until("select state, progress from judge_attempts", "accepted judging").await;
    relay.rounds_until("select last_heard_at is not null from controller_state", "t").await;
    for body in ["", "{}", r#"{"state":"\u0000"}"#, r#"{"state":5}"#, "\u{0}"] {
        assert_eq!(post(&update, body.to_owned()).await.0, 200, "{body}");
    }
    assert_eq!(post(&finish, accepted()).await.0, 200);
    assert_eq!(post(&update, r#"{"state":"judging"}"#).await.0, 200, "a late one says nothing any more");
    relay.run_until_settled().await;
    assert_eq!(relay.standing(id).await, "judged 1 accepted");
}
