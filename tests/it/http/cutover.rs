//! The routes and fields of a judge that has two pipelines.

use serde_json::{Value, json};

use super::{ADMIN, CLIENT, STRANGER, api, submission, with};
use crate::harness::app::{Answer, ApiOnly, TestApp};
use crate::harness::database::rows;

async fn set_rule(scene: &TestApp<ApiOnly>, body: Value) -> Answer {
    scene.send("PATCH", "/v1/admin/cutover?tenant=judge", ADMIN, &[], body.to_string()).await
}

#[actix::test]
async fn a_back_end_learns_the_mode_reads_its_shadow_and_cancels_keys() {
    let scene = api().await;
    assert_eq!(scene.submit("live", &submission()).await.json()["mode"], "live");
    set_rule(&scene, json!({"percent": 0})).await;
    let later = "2999-01-01T08:00:00+08:00";
    assert_eq!(set_rule(&scene, json!({"live_from": later})).await.paths(), ["$.live_from"]);
    let rule = set_rule(&scene, json!({"live_from": later, "percent": 100})).await.json();
    assert_eq!((&rule["percent"], &rule["live_from_is_future"]), (&json!(100), &json!(true)));
    assert_eq!(
        scene.submit("then", &with("/submitted_at", json!("2999-01-01T00:00:00Z"))).await.json()["mode"],
        "live"
    );

    let first = scene.submit("shadow", &with("/user_name", json!("Ann"))).await;
    assert_eq!((&first.json()["mode"], first.header("idempotency-replayed")), (&json!("shadow"), None));
    set_rule(&scene, json!({"live_from": null, "percent": 100})).await;
    let again = scene.submit("shadow", &with("/user_name", json!("Anne"))).await;
    assert_eq!((again.json(), again.header("idempotency-replayed")), (first.json(), Some("true")));
    assert_eq!(rows(&scene.database.client, "select tenant, name from display_names").await, ["judge Ann"]);
    let url = format!("{}?wait=1&version=old", first.json()["status_url"].as_str().unwrap());
    assert_eq!(scene.get(&url, CLIENT).await.json()["mode"], "shadow");
    scene.get(&url, STRANGER).await.problem(404);

    let verdicts =
        json!({"items": (["shadow", "live", "absent"].map(|key| json!({"idempotency_key": key, "verdict": "WA"})))});
    for (token, expected) in [(STRANGER, ["unknown"; 3]), (CLIENT, ["attached", "live", "unknown"])] {
        assert_eq!(scene.post("/v1/old-verdicts", token, "", &verdicts).await.json()["items"], json!(expected));
    }
    assert_eq!(scene.get("/v1/admin/cutover/differences?tenant=judge", ADMIN).await.json()["agreement"]["open"], 1);

    for key in ["live", "shadow", "absent"] {
        assert_eq!(scene.post("/v1/keys:cancel", CLIENT, "", &json!({"idempotency_key": key})).await.status, 200);
        assert_eq!(scene.submit(key, &submission()).await.problem(409)["type"], "urn:judge-relay:key-cancelled");
        assert_eq!(scene.post("/v1/submissions", STRANGER, key, &submission()).await.status, 202);
    }
}

#[actix::test]
async fn invalid_fields_are_named() {
    let scene = api().await;
    for (field, value) in
        [("submitted_at", json!("2030-01-31T12:00:00")), ("mode", json!("on")), ("user_name", json!(7))]
    {
        assert_eq!(scene.submit("key", &with(&format!("/{field}"), value)).await.paths(), [format!("$.{field}")]);
    }
    let rule = json!({"live_from": "tomorrow", "contests": [""], "percent": 101, "verdict_order": ["accepted"]});
    assert_eq!(set_rule(&scene, rule).await.paths(), ["$.live_from", "$.contests", "$.percent", "$.verdict_order"]);
    let answer = scene
        .post("/v1/old-verdicts", CLIENT, "", &json!({"items": [{"verdict": "7", "score": -1, "time_ms": -1}]}))
        .await;
    assert_eq!(answer.paths(), ["score", "external_id", "verdict", "time_ms"].map(|name| format!("$.items[0].{name}")));
    assert_eq!(scene.post("/v1/keys:cancel", CLIENT, "", &json!({})).await.paths(), ["$.idempotency_key"]);
}
