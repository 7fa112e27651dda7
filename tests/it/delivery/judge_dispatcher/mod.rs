//! JudgeDispatcher: whatever the controller answers or does not answer to a POST, the job comes to one verdict.

mod availability;
mod entries;
mod lanes;
mod limit;
mod outages;

use judge_relay_fake_controller::{DuplicateFinish, LoseAnswer, Restart, When};
use judge_relay_protocol::heng::request::JudgeRequest;
use judge_relay_protocol::{Destination, SubmissionId};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use crate::harness::app::{ByHand, TestApp};
use crate::harness::engine::{PATIENCE, with_source};

const ATTEMPTS: &str = "select state, close_reason, http_status from judge_attempts order by started_at";

/// Jobs are accepted, but judged only after `let_judging_begin`. No callback is sent before.
fn hold_judging(relay: &TestApp<ByHand>) {
    relay.fake().set(|s| {
        s.judge_updates = false;
        s.judge_seconds = 1e6;
    });
}

/// Judges what was held: a controller that comes back queues it again.
async fn let_judging_begin(relay: &TestApp<ByHand>) {
    relay.fake().set(|s| s.judge_seconds = 0.0);
    relay.fake().restart(Restart::default()).await;
}

async fn settles_as(relay: &TestApp<ByHand>, id: SubmissionId, expected: &str) {
    relay.run_until_settled().await;
    assert_eq!(relay.standing(id).await, expected);
}

#[actix::test]
async fn an_entry_becomes_an_attempt_a_job_and_an_ack() {
    let relay = &TestApp::builder().by_hand().await;
    hold_judging(relay);
    let id = relay.submit("// verdict: ac").await;
    relay.publish().await;
    assert_eq!(relay.dispatch().await, 1);
    assert_eq!(relay.database.row(ATTEMPTS).await, "accepted ∅ 201");
    assert_eq!(relay.standing(id).await, "judging 1 ∅");
    assert_eq!(relay.jobs(), 1);
    let depth = relay.engine().streams.depth(&Destination::of_lane("default")).await.unwrap();
    assert_eq!((depth.length, depth.pending), (0, 0));
    assert_eq!(relay.dispatch().await, 0, "nothing is left to do");
}

#[actix::test]
async fn a_lost_answer_is_ambiguous_and_its_callback_still_counts() {
    for (lost, timeout) in [(LoseAnswer::Close, "60000"), (LoseAnswer::Reset, "60000"), (LoseAnswer::Hang, "3000")] {
        let relay = &TestApp::builder().variable("JUDGE_RELAY_CONTROLLER_TIMEOUT_MS", timeout).by_hand().await;
        hold_judging(relay);
        relay.fake().set(|s| s.create_lose_answer = When::Next(1).with(lost));
        let id = relay.send("// verdict: ac").await;
        assert_eq!(relay.database.row(ATTEMPTS).await, "ambiguous ∅ ∅");
        let_judging_begin(relay).await;
        settles_as(relay, id, "judged 1 accepted").await;
        assert_eq!(relay.jobs(), 1, "nothing is judged twice");
    }
}

#[actix::test]
async fn an_update_turns_an_ambiguous_attempt_into_an_accepted_one() {
    let relay = &TestApp::builder().by_hand().await;
    relay.fake().set(|s| {
        s.judge_updates = true;
        s.create_lose_answer = When::Next(1).with(LoseAnswer::Reset);
    });
    let id = relay.send("// verdict: ac, never").await;
    // Wait for the last update, because each one renews the deadline.
    relay.until("select state, progress from judge_attempts", "accepted judging").await;
    relay.deadlines_pass(true).await;
    relay.database.execute("update judge_requests set body = replace(body, ', never', '')").await;
    settles_as(relay, id, "judged 2 accepted").await;
}

#[actix::test]
async fn a_500_of_a_healthy_controller_counts_and_a_job_that_it_created_anyway_gives_the_verdict() {
    let relay = &TestApp::builder().by_hand().await;
    hold_judging(relay);
    relay.fake().set(|s| s.create_500_created = When::Next(1).into());
    let created = relay.send("// verdict: ac").await;
    assert_eq!(relay.database.row(ATTEMPTS).await, "closed refused 500");
    assert_eq!((relay.posts(), relay.jobs()), (2, 1), "the check request creates no job");
    let_judging_begin(relay).await;
    relay.until("select state from submissions", "judged").await;
    settles_as(relay, created, "judged 1 accepted").await;
    relay.fake().set(|s| s.create_500_not_created = When::Next(1).into());
    let failed = relay.send("// verdict: wa").await;
    assert_eq!(relay.standing(failed).await, "pending 1 ∅");
    settles_as(relay, failed, "judged 2 wrong_answer").await;
    assert_eq!(relay.jobs(), 2);
}

#[actix::test]
async fn a_request_that_the_controller_refuses_is_parked_with_its_message_and_its_neighbours_are_judged() {
    let relay = &TestApp::builder().by_hand().await;
    let mut broken = with_source("// verdict: ac");
    broken.request = broken.request.replace(r#""policy":"all""#, r#""policy":"some""#);
    let refused = relay.submit_item(broken).await;
    let fine = relay.submit("// verdict: ac").await;
    settles_as(relay, fine, "judged 1 accepted").await;
    assert!(relay.standing(refused).await.starts_with("parked"));
    let dead_letter = "select boundary, cause_class, message <> '' from dead_letters where resolved_at is null";
    assert_eq!(relay.database.row(dead_letter).await, "JudgeDispatcher refused_400 t");
    let same = "select d.message = a.answer and o.payload ->> 'message' = d.summary and d.summary <> d.message
                from dead_letters d join judge_attempts a using (submission_id)
                join outbox_events o on o.aggregate_id = d.submission_id and o.event_type = 'SubmissionParked'";
    assert_eq!(relay.database.row(same).await, "t");
}

#[actix::test]
async fn a_refusal_with_a_zero_byte_in_its_text_is_recorded_like_any_other() {
    let relay = &TestApp::builder().by_hand().await;
    // Stands in for something between us and the controller.
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let url = format!("http://{address}/c/v1");
    let mut server = tokio::task::JoinSet::new();
    server.spawn(async move {
        // The job, then the check request.
        for body in ["no\0reason", r#"{"message":["judge should not be empty"]}"#] {
            let (mut stream, _) = listener.accept().await.unwrap();
            let mut request = vec![0; 65_536];
            let _ = stream.read(&mut request).await.unwrap();
            let answer = format!(
                "HTTP/1.1 400 Bad Request\r\nconnection: close\r\ncontent-length: {}\r\n\r\n{body}",
                body.len()
            );
            stream.write_all(answer.as_bytes()).await.unwrap();
            stream.read_to_end(&mut request).await.ok();
        }
    });
    let dispatcher_state = relay.dispatcher_state_for(&url);
    let id = relay.submit("// verdict: ac").await;
    relay.publish().await;
    assert_eq!(tokio::time::timeout(PATIENCE, dispatcher_state.pass()).await.expect("it is written down").unwrap(), 1);
    assert_eq!(relay.standing(id).await, "parked 1 ∅");
    assert_eq!(relay.database.row("select message from dead_letters").await, "no\u{fffd}reason");
}

#[actix::test]
async fn a_callback_before_the_201_counts_and_the_201_changes_nothing_any_more() {
    let relay = &TestApp::builder().by_hand().await;
    relay.fake().set(|s| {
        s.judge_updates = false;
        s.cb_before_201 = When::Always.into();
    });
    let id = relay.send("// verdict: tle").await;
    assert_eq!(relay.database.row(ATTEMPTS).await, "finished ∅ ∅");
    settles_as(relay, id, "judged 1 time_limit_exceeded").await;
    assert_eq!(relay.jobs(), 1);
}

#[actix::test]
async fn a_finish_that_comes_twice_and_another_one_that_differs_have_one_effect() {
    let relay = &TestApp::builder().by_hand().await;
    relay.fake().set(|s| s.cb_dup_finish = When::Next(1).into());
    let same = relay.send("// verdict: ac").await;
    settles_as(relay, same, "judged 1 accepted").await;
    relay.until("select duplicate_count, conflict_count from judge_attempts", "1 0").await;
    let differ = DuplicateFinish { differ: true, ..DuplicateFinish::default() };
    relay.fake().set(|s| s.cb_dup_finish = When::Next(1).with(differ));
    let other = relay.send("// verdict: ac").await;
    settles_as(relay, other, "judged 1 accepted").await;
    let kept = format!(
        "select string_agg(disposition, ' ' order by disposition) from results where submission_id = '{}'",
        other.0
    );
    relay.until(&kept, "applied conflicting").await;
    relay.run_until_settled().await;
}

/// Sources that are hard to carry: U+0000, a quote, a backslash, beyond the basic plane, line separators, DEL.
const HARD: &str = "// verdict: ac\n\u{0}\u{1}\"\\/\u{7f}\u{2028}\u{2029}\u{1F600}é判\t\r\n</script>%s%n$1";

#[actix::test]
async fn a_source_with_every_odd_character_reaches_the_controller_byte_for_byte() {
    let relay = &TestApp::builder().by_hand().await;
    let mut item = with_source("placeholder");
    let source = serde_json::to_string(HARD).unwrap();
    let text = item.request.replace(r#""placeholder""#, &source);
    item.request = JudgeRequest::parse(text.as_bytes()).expect("it passes intake").text;
    relay.submit_item(item).await;
    relay.run_until_settled().await;
    let arrived = relay.fake().with_journal(|journal| journal.jobs().next().and_then(|job| job.source.clone()));
    assert_eq!(arrived.as_deref(), Some(HARD));
    assert_eq!(relay.database.row("select state, verdict from submissions").await, "judged accepted");
}
