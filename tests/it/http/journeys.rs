//! `GET /v1/submissions/{id}` at every processing stage. The store's own functions advance the submission.

use std::time::Duration;

use diesel_async::RunQueryDsl;
use judge_relay_protocol::deadline::DeadlinePolicy;
use judge_relay_protocol::heng::result::parse_finish;
use judge_relay_protocol::retry::Backoff;
use judge_relay_protocol::submission::Budget;
use judge_relay_protocol::{Destination, Generation, JudgeId, SubmissionId};
use judge_relay_store::db::sql::Sql;
use judge_relay_store::delivery::attempts::{self, AttemptProgress, Begun, JudgingRequest, SendOutcome, Sent};
use judge_relay_store::delivery::judge_results::{self, Incoming, Via};
use judge_relay_store::delivery::outbox::{self, Leased, Published};
use judge_relay_store::delivery::{dead_letters, instances};
use serde_json::{Value, json};
use uuid::Uuid;

use super::{ADMIN, CLIENT, SOURCE, STRANGER, api, submission, with};
use crate::harness::app::{ApiOnly, TestApp};

const BUDGET: Budget = Budget { attempts_max: 2, rescues_max: 2 };
const SECOND: Duration = Duration::from_secs(1);
const LEASE: Duration = Duration::from_secs(30);
/// The error texts that these tests make up.
const FOREIGN: &[&str] =
    &["connection reset", "disk full", "SystemError", "test.cases.0.input should not be empty", "delivered five times"];

/// A submission on its way, and the process that moves it.
pub struct Tracked {
    pub scene: TestApp<ApiOnly>,
    pub id: SubmissionId,
    instance: Uuid,
}

impl Tracked {
    pub async fn begin() -> Tracked {
        let scene = api().await;
        let instance = Uuid::new_v4();
        instances::heartbeat(&scene.pool, instance, "pod-7").await.expect("a heartbeat");
        let body = scene.submit("k1", &with("/external_id", json!("x1"))).await.json();
        let id = SubmissionId(body["id"].as_str().expect("an id").parse().expect("a UUID"));
        Tracked { scene, id, instance }
    }

    pub async fn read(&self) -> Value {
        let answer = self.scene.get(&format!("/v1/submissions/{}", self.id), CLIENT).await;
        assert_eq!(answer.status, 200, "{answer:?}");
        answer.json()
    }

    /// The stage, after the holder and the next step were found to say what they must.
    async fn place(&self, holder: &str, next: &str) -> String {
        let place = self.scene.get(&format!("/v1/submissions/{}", self.id), ADMIN).await.json()["where"].clone();
        let text = |name: &str| place[name].as_str().expect("a text").to_owned();
        assert!(text("holder").contains(holder), "{place}");
        assert!(text("next").contains(next), "{place}");
        self.assert_translated(FOREIGN).await;
        text("stage")
    }

    async fn claim(&self) -> Leased {
        let rooms = [(Destination::of_lane("default"), 10)];
        let mut leased = outbox::claim_lanes(&self.scene.pool, self.instance, LEASE, &rooms).await.expect("leases");
        leased.pop().expect("a due row")
    }

    async fn publish(&self, leased: &Leased, stream_id: &str) {
        let published = Published { event_id: leased.event_id, fence: leased.fence, stream_id: stream_id.to_owned() };
        assert_eq!(outbox::mark_published(&self.scene.pool, &[published]).await.expect("marked"), 1);
    }

    async fn begin_attempt(&self, leased: &Leased, stream_id: &str) -> JudgeId {
        let request = JudgingRequest {
            event_id: leased.event_id,
            submission: self.id,
            generation: leased.generation,
            stream_id: stream_id.to_owned(),
        };
        let deadlines =
            DeadlinePolicy { factor: 2.0, queue_allowance: SECOND, floor: 60 * SECOND, ceiling: 600 * SECOND };
        let rules = attempts::AttemptRules {
            instance: self.instance,
            budget: BUDGET,
            deadlines,
            ..crate::harness::seed::attempt_rules()
        };
        match attempts::begin(&self.scene.pool, &[request], &rules).await.expect("begun").pop() {
            Some(Begun::Send(to_send)) => to_send.judge_id,
            other => panic!("{other:?}"),
        }
    }

    async fn record(&self, judge_id: JudgeId, outcome: SendOutcome, http_status: Option<u16>) {
        let (submission, generation, took) = (self.id, Generation(1), Duration::from_millis(12));
        let sent = Sent { judge_id, submission, generation, outcome, http_status, took };
        attempts::record(&self.scene.pool, &[sent], &crate::harness::seed::attempt_rules(), 0.5)
            .await
            .expect("recorded");
    }

    pub async fn finish(&self, judge_id: JudgeId, body: &Value) {
        let text = body.to_string();
        let incoming = Incoming {
            judge_id,
            submission: self.id,
            generation: Generation(1),
            report: parse_finish(text.as_bytes()),
            body_hash: judge_relay_protocol::token::hash_of(&text),
            body: text.into(),
            age: Duration::ZERO,
            via: Via::Callback,
        };
        let rules = judge_results::ResultRules {
            budget: BUDGET,
            retry: Backoff { base: 60 * SECOND, max: 60 * SECOND },
            streak_max: 1_000,
        };
        judge_results::apply(&self.scene.pool, &[incoming], &rules, 0.5).await.expect("applied");
    }

    pub async fn run(&self, sql: &'static str) {
        let mut connection = self.scene.pool.get().await.expect("a connection");
        Sql::fixed(sql).execute(&mut connection).await.expect("executed");
    }

    /// From the outbox to the controller.
    pub async fn dispatched(&self) -> JudgeId {
        let leased = self.claim().await;
        self.publish(&leased, "17-0").await;
        let judge_id = self.begin_attempt(&leased, "17-0").await;
        self.record(judge_id, SendOutcome::Accepted, Some(201)).await;
        judge_id
    }

    async fn events(&self) -> Vec<String> {
        let body = self.read().await;
        let timeline = body["timeline"].as_array().expect("a list");
        timeline.iter().map(|event| event["event"].as_str().expect("a word").to_owned()).collect()
    }
}

#[actix::test]
async fn every_step_to_a_verdict_shows_where_the_submission_is() {
    let tracked = Tracked::begin().await;
    assert_eq!(tracked.place("the outbox in PostgreSQL", "lane default").await, "waiting_in_outbox");
    tracked.run("update lanes set paused = true where name = 'default'").await;
    assert_eq!(tracked.place("the outbox", "paused").await, "waiting_in_outbox");
    tracked.run("update lanes set paused = false where name = 'default'").await;
    let leased = tracked.claim().await;
    assert_eq!(tracked.place("pod-7", "published").await, "being_published");
    tracked.publish(&leased, "17-0").await;
    assert_eq!(tracked.place("entry 17-0 of the Redis stream judge:default", "dispatcher").await, "in_stream");
    let judge_id = tracked.begin_attempt(&leased, "17-0").await;
    assert_eq!(tracked.place(&format!("attempt {judge_id}"), "The judge will respond").await, "being_sent");
    tracked.record(judge_id, SendOutcome::Unknown("connection reset".to_owned()), None).await;
    assert_eq!(tracked.place("connection reset", "will be resent").await, "answer_ambiguous");
    let progress = AttemptProgress { judge_id, state: "judging".to_owned(), is_running: true, cases: None };
    attempts::progress(&tracked.scene.pool, &[progress]).await.expect("stored");
    assert_eq!(tracked.place("last update: judging", "will call back").await, "at_controller");
    assert!(tracked.read().await["where"]["next_at"].is_string());
    let mut case = json!({"kind": "WrongAnswer", "time": 7, "memory": 4096, "extraMessage": "line 1"});
    let extra = json!({"user": {"compileMessage": "a warning"}});
    tracked.finish(judge_id, &json!({"result": {"cases": [case], "extra": extra}})).await;
    assert_eq!(tracked.place("wrong_answer is the verdict", "event").await, "judged");
    let body = tracked.read().await;
    assert_eq!((&body["verdict"], &body["verdict_generation"]), (&json!("wrong_answer"), &json!(1)));
    case["verdict"] = json!("wrong_answer");
    case["public"] = json!(false);
    assert_eq!((&body["cases"], &body["compile_message"]), (&json!([case]), &json!("a warning")));
    assert_eq!((&body["time_max_ms"], &body["memory_max_bytes"]), (&json!(7), &json!(4096)));
    assert_eq!((&body["external_id"], &body["scope"]), (&json!("x1"), &json!({})));
    let expected = ["submitted", "claimed", "published", "dispatched", "answered", "progress", "callback", "applied"];
    assert_eq!(tracked.events().await, expected);
    let reported = outbox::claim_events(&tracked.scene.pool, tracked.instance, LEASE, 1).await.expect("leases");
    tracked.publish(&reported[0], "18-0").await;
    assert_eq!(tracked.place("PostgreSQL", "Only a rejudge").await, "judged");
    assert_eq!(tracked.events().await.last().map(String::as_str), Some("event_published"));
}

#[actix::test]
async fn a_failure_of_the_judge_shows_the_retry_and_then_the_parking() {
    let tracked = Tracked::begin().await;
    let failed =
        json!({"result": {"cases": [{"kind": "SystemError", "time": 0, "memory": 0, "extraMessage": "disk full"}]}});
    let judge_id = tracked.dispatched().await;
    assert_eq!(tracked.place("the judge", "will call back").await, "at_controller");
    tracked.finish(judge_id, &failed).await;
    tracked.run(
        "update outbox_events set available_at = clock_timestamp() + interval '1 minute' where published_at is null",
    )
    .await;
    assert_eq!(tracked.place("the judge failed on the previous attempt", "after a delay").await, "waiting_for_retry");
    tracked.run("update outbox_events set available_at = clock_timestamp() where published_at is null").await;
    assert_eq!(tracked.place("the judge failed on the previous attempt", "lane default").await, "waiting_in_outbox");
    let judge_id = tracked.dispatched().await;
    tracked.finish(judge_id, &failed).await;
    assert_eq!(tracked.place("disk full", "redrive").await, "parked");
    let events = tracked.events().await;
    for event in ["due_again", "attempt_closed", "parked"] {
        assert!(events.iter().any(|found| found == event), "{event} is not among {events:?}");
    }
    let body = tracked.read().await;
    assert_eq!((&body["state"], &body["verdict"], &body["cases"]), (&json!("parked"), &Value::Null, &json!([])));
}

#[actix::test]
async fn a_refusal_of_the_controller_is_shown_in_its_own_words() {
    let tracked = Tracked::begin().await;
    let leased = tracked.claim().await;
    tracked.publish(&leased, "17-0").await;
    let judge_id = tracked.begin_attempt(&leased, "17-0").await;
    let refused = SendOutcome::Refused("test.cases.0.input should not be empty".to_owned());
    tracked.record(judge_id, refused, Some(400)).await;
    assert_eq!(tracked.place("refused_400: test.cases.0.input should not be empty", "redrive").await, "parked");
    tracked.finish(judge_id, &json!({"result": {"cases": [{"kind": "Accepted", "time": 1, "memory": 1}]}})).await;
    assert_eq!(tracked.place("accepted is the verdict", "event").await, "judged");
    assert!(tracked.events().await.contains(&"resolved".to_owned()), "a late verdict resolves it");
}

#[actix::test]
async fn a_parked_dead_letter_of_any_actor_is_shown_with_its_cause() {
    let tracked = Tracked::begin().await;
    let entry = dead_letters::DeadEntry {
        boundary: "PelReaper",
        cause_class: "delivery_budget_spent",
        message: "delivered five times".to_owned(),
        stream: "judge:default".to_owned(),
        stream_id: "17-0".to_owned(),
        payload: None,
        submission: Some((tracked.id, Generation(1))),
    };
    dead_letters::keep(&tracked.scene.pool, &entry).await.expect("kept");
    assert_eq!(tracked.place("PelReaper", "rejudge").await, "parked");
}

#[actix::test]
async fn cases_that_jsonb_could_not_hold_are_still_shown() {
    let tracked = Tracked::begin().await;
    let judge_id = tracked.dispatched().await;
    let case = json!({"kind": "RuntimeError", "time": 1.5, "memory": null, "extraMessage": "a\u{0}b"});
    tracked.finish(judge_id, &json!({"result": {"cases": [case]}})).await;
    let shown = tracked.read().await["cases"][0].clone();
    let expected = json!({
        "kind": "RuntimeError", "verdict": "runtime_error", "time": 1.5, "memory": null, "extraMessage": "a\u{fffd}b",
        "public": false,
    });
    assert_eq!(shown, expected);
}

#[actix::test]
async fn nothing_secret_is_in_any_answer() {
    let tracked = Tracked::begin().await;
    let judge_id = tracked.dispatched().await;
    tracked.finish(judge_id, &json!({"result": {"cases": [{"kind": "Accepted", "time": 1, "memory": 1}]}})).await;
    let scene = &tracked.scene;
    let answers = [
        scene.get(&format!("/v1/submissions/{}", tracked.id), CLIENT).await,
        scene.get("/v1/submissions", ADMIN).await,
        scene.get("/v1/status", ADMIN).await,
        scene.get("/readyz", CLIENT).await,
        scene.get("/openapi.json", CLIENT).await,
        scene.submit("k1", &with("/external_id", json!("x1"))).await,
        scene.submit("k1", &submission()).await,
        scene.submit("k2", &with("/request/test/policy", json!("x"))).await,
        scene.get("/v1/submissions?limit=x", STRANGER).await,
        scene.get("/v1/submissions", "an-unknown-secret-token").await,
        scene.send("DELETE", "/v1/admin/tokens/nobody", ADMIN, &[], "").await,
    ];
    for answer in answers {
        let whole = format!("{} {:?}", answer.text, answer.headers);
        let hash = hex::encode(judge_relay_protocol::token::hash_of(ADMIN));
        // Every token of this test contains the word. So does the description of the webhook routes.
        assert!(!whole.contains("secret") || whole.contains(r#""openapi":"3"#), "{whole}");
        for secret in [ADMIN, CLIENT, STRANGER, SOURCE, "int main", "postgres://", &hash] {
            assert!(!whole.contains(secret), "{secret} is in {whole}");
        }
    }
}
