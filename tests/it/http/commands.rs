//! Commands that are executed later: replays of events, and the keys with which replays and batches are made.

use serde_json::{Value, json};

use super::operators::{OPERATOR, scene};
use super::{CLIENT, token_row};
use crate::harness::app::{Answer, ApiOnly, TestApp};

const REPLAYS: &str = "/v1/admin/event-replays";
const BATCHES: &str = "/v1/admin/rejudge-batches";

impl TestApp<ApiOnly> {
    async fn keyed(&self, path: &str, key: &str, body: &Value) -> Answer {
        self.post(path, OPERATOR, key, body).await
    }
}

#[actix::test]
async fn the_same_key_and_body_are_the_same_command_and_another_body_is_refused() {
    let scene = scene().await;
    scene.made("a").await;
    for path in [BATCHES, REPLAYS] {
        let body = json!({"selection": {"problem_id": "p"}, "reason": "new tests"});
        // The order of fields makes no difference.
        let same = r#"{ "reason": "new tests", "selection": { "problem_id": "p" } }"#;
        let first = scene.keyed(path, "k", &body).await;
        assert_eq!((first.status, first.header("idempotency-replayed")), (201, None), "{first:?}");
        let again = scene.send("POST", path, OPERATOR, &[("Idempotency-Key", "k")], same).await;
        assert_eq!((again.status, again.header("idempotency-replayed")), (201, Some("true")), "{again:?}");
        assert_eq!((&again.json()["id"], again.header("location")), (&first.json()["id"], first.header("location")));
        let other = json!({"selection": {"problem_id": "q"}, "reason": "new tests"});
        let taken = scene.keyed(path, "k", &other).await.problem(409);
        assert_eq!(taken["type"], "urn:judge-relay:idempotency-key-taken");
        assert!(
            taken["detail"].as_str().expect("a text").contains(first.json()["id"].as_str().expect("an id")),
            "{taken}"
        );

        assert_ne!(scene.keyed(path, "l", &body).await.json()["id"], first.json()["id"]);
        let without = scene.act(OPERATOR, path, &body).await;
        assert_eq!((without.status, without.header("idempotency-replayed")), (201, None));
        let items = scene.get(path, OPERATOR).await.json()["items"].as_array().expect("a list").len();
        assert_eq!(items, 3, "{path}");
        assert_eq!(scene.keyed(path, "a b", &body).await.paths(), ["header Idempotency-Key"]);
    }
    let made = "select string_agg(action, ' ' order by at) from operator_actions where action <> 'token.create'";
    let batch = "rejudge_batch.create";
    let replay = "event_replay.create";
    assert_eq!(scene.one(made).await, [[batch; 3], [replay; 3]].concat().join(" "));
}

#[actix::test]
async fn keys_of_two_tenants_are_two_keys() {
    let scene = scene().await;
    token_row(&scene.pool, "o", "other", "operator").await.expect("a token");
    for path in [BATCHES, REPLAYS] {
        let first = scene.keyed(path, "k", &json!({"selection": {"from": "2020-01-01T00:00:00Z"}})).await;
        let other = scene.post(path, "o", "k", &json!({"selection": {"from": "2021-01-01T00:00:00Z"}})).await;
        assert_eq!((first.status, other.status), (201, 201), "{other:?}");
    }
}

#[actix::test]
async fn a_replay_is_previewed_made_read_and_cancelled() {
    let scene = scene().await;
    scene.parked("a").await;
    assert_eq!(
        scene
            .one(
                "with sent as (update outbox_events set published_at = clock_timestamp(), stream_id = '1-1'
                   where destination = 'events' returning 1) select count(*)::text from sent"
            )
            .await,
        "1"
    );
    let body = |dry_run: bool| json!({"selection": {"problem_id": "p"}, "dry_run": dry_run});
    let dry = scene.act(OPERATOR, REPLAYS, &body(true)).await;
    let selection = json!({"problem_id": "p", "to": dry.json()["selection"]["to"].as_str().expect("an end")});
    let preview = json!({"dry_run": true, "selected": 1, "submissions": 1, "events": 1, "selection": selection});
    assert_eq!((dry.status, dry.json()), (200, preview));
    let made = scene.act(OPERATOR, REPLAYS, &body(false)).await;
    let address = made.header("location").expect("an address").to_owned();
    token_row(&scene.pool, "v", "judge", "viewer").await.expect("a token");
    token_row(&scene.pool, "o", "other", "operator").await.expect("a token");
    let read = scene.get(&address, "v").await.json();
    assert_eq!((&read["state"], &read["selection"]), (&json!("running"), &json!({"problem_id": "p"})));
    scene.get(&address, "o").await.problem(404);
    for (token, status) in [("v", 403), (CLIENT, 403), ("o", 404)] {
        scene.act(token, &format!("{address}:cancel"), &Value::Null).await.problem(status);
    }
    scene.act(CLIENT, REPLAYS, &body(false)).await.problem(403);
    scene.act("v", REPLAYS, &body(false)).await.problem(403);
    scene.get(REPLAYS, CLIENT).await.problem(403);
    let cancelled = scene.act(OPERATOR, &format!("{address}:cancel"), &Value::Null).await;
    assert_eq!((cancelled.status, &cancelled.json()["state"]), (200, &json!("cancelled")));
    scene.act(OPERATOR, &format!("{address}:cancel"), &Value::Null).await.problem(409);
    let record = "select string_agg(actor || ' ' || action || ' ' || outcome, '; ' order by at) from operator_actions
                  where action <> 'token.create'";
    let expected = "operator of judge event_replay.create done; \
                    viewer of judge event_replay.cancel The token's role does not allow this; \
                    viewer of judge event_replay.create The token's role does not allow this; \
                    operator of judge event_replay.cancel done; \
                    operator of judge event_replay.cancel it is cancelled; only a replay that is running can be cancelled";
    assert_eq!(scene.one(record).await, expected);
    let bad = scene.act(OPERATOR, REPLAYS, &json!({"selection": {"ids": []}, "more": 1})).await;
    assert_eq!(bad.paths(), ["$.more", "$.selection.ids"]);
    assert_eq!(scene.act(OPERATOR, REPLAYS, &json!({"selection": {}})).await.paths(), ["$.selection"]);
}

#[actix::test]
async fn the_order_of_fields_in_a_patch_makes_no_other_rejudge() {
    let scene = scene().await;
    let single = format!("/v1/admin/submissions/{}:rejudge", scene.made("k").await);
    for (path, more) in [(&*single, ""), (BATCHES, r#","selection":{"problem_id":"p"}"#)] {
        let send = |test: &str| {
            scene.send(
                "POST",
                path,
                OPERATOR,
                &[("Idempotency-Key", "k")],
                format!(r#"{{"patch":{{"data":{{"type":"url","url":"http://example.com/tests.zip"}},"test":{test}}}{more}}}"#),
            )
        };
        send(r#"{"policy":"all","cases":[{"input":"a","output":"b"}]}"#).await;
        let again = send(r#"{"cases":[{"input":"a","output":"b"}],"policy":"all"}"#).await;
        assert_eq!(again.header("idempotency-replayed"), Some("true"), "{again:?}");
        send(r#"{"cases":[{"input":"a","output":"b"}],"policy":"fuse"}"#).await.problem(409);
    }
}
