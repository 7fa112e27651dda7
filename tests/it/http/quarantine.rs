//! `/v1/admin/quarantine`: who sees and who acts, pages, and the problems of a repair.

use serde_json::{Value, json};

use super::operators::{OPERATOR, RECORD, scene};
use super::{CLIENT, token_row};
use crate::harness::app::{ApiOnly, TestApp};

const QUARANTINE: &str = "/v1/admin/quarantine";

impl TestApp<ApiOnly> {
    /// Parks submissions and puts the events that tell of it into quarantine.
    async fn quarantined(&self, keys: &[&str]) -> Vec<Value> {
        for key in keys {
            self.parked(key).await;
        }
        let sql = "with changed as (
                       update outbox_events set quarantined_at = clock_timestamp(), last_error = 'no', payload = '\"secret\"'
                       where destination = 'events' returning 1)
                   select count(*)::text from changed";
        assert_eq!(self.one(sql).await, keys.len().to_string());
        self.get(QUARANTINE, OPERATOR).await.json()["items"].as_array().expect("a list").clone()
    }
}

fn id_of(row: &Value) -> String {
    row["event_id"].as_str().expect("an id").to_owned()
}

#[actix::test]
async fn rows_are_listed_page_by_page_and_payloads_are_for_operators() {
    let scene = scene().await;
    token_row(&scene.pool, "v", "judge", "viewer").await.expect("a token");
    token_row(&scene.pool, "o", "other", "operator").await.expect("a token");
    let rows = scene.quarantined(&["a", "b"]).await;
    assert_eq!((rows.len(), &rows[0]["reason"], &rows[0]["blocked_events"]), (2, &json!("no"), &json!(0)));
    let page = scene.get(&format!("{QUARANTINE}?limit=1&problem_id=p"), OPERATOR).await.json();
    let next = scene.get(page["next_url"].as_str().expect("a next page"), OPERATOR).await.json();
    assert_eq!((&page["items"][0], &next["items"][0], &next["next"]), (&rows[0], &rows[1], &Value::Null));
    assert_eq!(scene.get(QUARANTINE, "o").await.json()["items"], json!([]));
    let path = format!("{QUARANTINE}/{}", id_of(&rows[0]));
    assert_eq!(scene.get(&path, OPERATOR).await.json()["payload"], "secret");
    let redacted = scene.get(&path, "v").await;
    assert_eq!(redacted.json()["payload_redacted"], true);
    assert!(!redacted.text.contains("secret"), "{redacted:?}");
    scene.get(&path, "o").await.problem(404);
    scene.get(QUARANTINE, CLIENT).await.problem(403);
    for token in ["v", CLIENT] {
        scene.act(token, &format!("{path}:repair"), &json!({"payload": {}})).await.problem(403);
        scene
            .act(token, &format!("{QUARANTINE}:skip"), &json!({"ids": [id_of(&rows[0])], "reason": "x"}))
            .await
            .problem(403);
    }
}

#[actix::test]
async fn a_repair_lists_every_problem_of_its_payload_and_wakes_the_relay_when_it_is_good() {
    let scene = scene().await;
    let row = scene.quarantined(&["a"]).await.remove(0);
    let path = format!("{QUARANTINE}/{}:repair", id_of(&row));
    assert_eq!(scene.act(OPERATOR, &path, &json!({"more": 1})).await.paths(), ["$.more", "$.payload"]);
    let bad = scene.act(OPERATOR, &path, &json!({"payload": {"tenant": "judge", "message": "\u{0}"}})).await.paths();
    assert_eq!(
        bad,
        [
            "$.payload.message",
            "$.payload.submission_id",
            "$.payload.generation",
            "$.payload.sequence",
            "$.payload.cause"
        ]
    );
    let good = json!({"reason": "a bug", "payload": {
        "tenant": "judge", "submission_id": row["submission_id"], "generation": 1, "sequence": row["sequence"],
        "cause": "refused_400", "message": "no"}});
    let wakes = scene.wakes();
    let answer = scene.act(OPERATOR, &path, &good).await;
    assert_eq!((answer.status, &answer.json()["outcome"], scene.wakes()), (200, &json!("repaired"), wakes + 1));
    scene.act(OPERATOR, &path, &good).await.problem(409);
    let nobody = format!("{QUARANTINE}/01890000-0000-7000-8000-000000000000:repair");
    scene.act(OPERATOR, &nobody, &good).await.problem(404);
}

#[actix::test]
async fn rows_are_skipped_together_after_a_look() {
    let scene = scene().await;
    let rows = scene.quarantined(&["a", "b"]).await;
    let nobody = "01890000-0000-7000-8000-000000000000".to_owned();
    let path = format!("{QUARANTINE}:skip");
    let mut body = json!({"ids": [id_of(&rows[0]), nobody], "reason": "of no use", "dry_run": true});
    let dry = scene.act(OPERATOR, &path, &body).await.json();
    assert_eq!((&dry["skipped"], &dry["items"][0]["outcome"]), (&json!(1), &json!("found")));
    body["dry_run"] = json!(false);
    let done = scene.act(OPERATOR, &path, &body).await.json();
    assert_eq!((&done["items"][0]["outcome"], &done["items"][1]["outcome"]), (&json!("skipped"), &json!("not_found")));
    assert_eq!(scene.one(RECORD).await, "operator of judge: outbox.skip: done: 1");
    let bad = scene.act(OPERATOR, &path, &json!({"ids": []})).await;
    assert_eq!(bad.paths(), ["$.ids", "$.reason"]);
}
