//! Exclusions, keys of single rejudges, and queued submissions in batches, over HTTP.

use futures_util::future::join_all;
use judge_relay_protocol::SubmissionId;
use judge_relay_store::delivery::judge_results;
use serde_json::{Value, json};

use super::operators::{OPERATOR, scene};
use super::{ADMIN, CLIENT};
use crate::harness::app::{ApiOnly, TestApp};
use crate::harness::seed::{finish_body, incoming, result_rules, unknown_attempt};

async fn accepted(scene: &TestApp<ApiOnly>, key: &str) -> String {
    let id = scene.made(key).await;
    let finish = incoming(&unknown_attempt(SubmissionId(id.parse().unwrap()), 1), &finish_body(&["Accepted"]));
    judge_results::apply(&scene.pool, &[finish], &result_rules(), 0.5).await.unwrap();
    id
}

#[actix::test]
async fn submissions_are_excluded_and_included_by_id_and_by_selection() {
    let scene = scene().await;
    let id = accepted(&scene, "one").await;
    accepted(&scene, "other").await;
    let path = |verb| format!("/v1/admin/submissions/{id}:{verb}");
    scene.act(OPERATOR, &path("include"), &Value::Null).await.problem(409);
    scene.act(CLIENT, &path("exclude"), &Value::Null).await.problem(403);
    scene.act(ADMIN, &path("exclude?tenant=other"), &Value::Null).await.problem(404);
    assert_eq!(scene.act(OPERATOR, &path("exclude"), &json!({"reason": 1})).await.paths(), ["$.reason"]);
    assert_eq!(scene.act(OPERATOR, &path("exclude"), &json!({"reason": "copied"})).await.json()["excluded"], true);
    let listed = scene.get("/v1/submissions?state=excluded", CLIENT).await.json();
    let fields = ["id", "state", "verdict", "exclusion_reason"].map(|name| &listed["items"][0][name]);
    assert_eq!(json!(fields), json!([id, "judged", "accepted", "copied"]));
    let of_user = json!({"selection": {"user_id": "u"}, "reason": "jury"});
    for (verb, done, accepts) in [("exclude", 1, "0"), ("include", 2, "2")] {
        assert_eq!(scene.act(OPERATOR, &format!("/v1/admin/submissions:{verb}"), &of_user).await.json()["done"], done);
        assert_eq!(scene.one("select accepts::text from problem_stats_now").await, accepts);
    }
}

#[actix::test]
async fn concurrent_rejudges_with_one_key_start_one_generation() {
    let scene = scene().await;
    let (id, other) = (accepted(&scene, "one").await, accepted(&scene, "other").await);
    let rejudge = async |id: &str, key: &str, priority: &str| {
        scene.post(&format!("/v1/admin/submissions/{id}:rejudge"), OPERATOR, key, &json!({"priority": priority})).await
    };
    let answers = join_all((0..4).map(|_| rejudge(&id, "k", "low"))).await;
    assert!(answers.iter().all(|answer| answer.status == 202 && answer.json()["generation"] == 2), "{answers:?}");
    assert_eq!(answers.iter().filter_map(|answer| answer.header("idempotency-replayed")).count(), 3);
    rejudge(&id, "k", "high").await.problem(409);
    rejudge(&other, "k", "low").await.problem(409);
    assert_eq!(rejudge(&id, "a b", "low").await.paths(), ["header Idempotency-Key"]);
    assert_eq!(rejudge(&id, "new", "low").await.json()["generation"], 3);
    assert_eq!(rejudge(&id, "k", "low").await.json()["generation"], 2);
}

#[actix::test]
async fn a_batch_with_a_verdict_filter_shows_queued_submissions_and_patches_them_at_once() {
    let scene = scene().await;
    let rejudged = accepted(&scene, "judged").await;
    scene.act(OPERATOR, &format!("/v1/admin/submissions/{rejudged}:rejudge"), &Value::Null).await;
    let queued = scene.made("queued").await;
    let patch = json!({"limits": {"user": {"runtime": {"cpuTime": 2_000}}}});
    let mut generation = 1;
    for (patch, requested, included) in
        [(None, None, false), (Some(&patch), Some(false), false), (Some(&patch), None, true), (None, Some(true), true)]
    {
        let batch = async |dry_run: bool| {
            let selection = json!({"problem_id": "p", "verdict": "accepted"});
            let body = json!({"selection": selection, "patch": patch, "include_queued": requested, "dry_run": dry_run});
            scene.act(OPERATOR, "/v1/admin/rejudge-batches", &body).await.json()
        };
        let preview = batch(true).await;
        let shown =
            ["/count", "/queued/count", "/queued/included", "/queued/examples/0/id"].map(|at| preview.pointer(at));
        assert_eq!(json!(shown), json!([1 + i32::from(included), 1, included, queued]), "{preview}");
        batch(false).await;
        generation += i32::from(included);
        assert_eq!(scene.get(&format!("/v1/submissions/{queued}"), CLIENT).await.json()["generation"], generation);
    }
}

#[actix::test]
async fn a_selection_needs_a_field_that_is_not_null() {
    let scene = scene().await;
    let scope = json!({"contest": null, "course": null});
    for (route, mut selection) in [
        ("rejudge-batches", json!({"user_id": null, "scope": scope})),
        ("submissions:cancel", json!({"user_id": null, "scope": scope})),
        ("submissions:redrive", json!({"ids": null, "state": null})),
        ("submissions:exclude", json!({"user_id": null, "scope": null})),
        ("submissions:include", json!({"outdated": null})),
        ("event-replays", json!({"ids": null, "problem_id": null})),
        ("webhooks/site:repeat", json!({"event_id": null, "state": null})),
    ] {
        let path = format!("/v1/admin/{route}");
        let send =
            async |selection: &Value| scene.act(ADMIN, &path, &json!({"selection": selection, "dry_run": true})).await;
        assert_eq!(send(&selection).await.paths(), ["$.selection"], "{route}");
        selection["from"] = json!("2020-01-01T00:00:00Z");
        assert_ne!(send(&selection).await.status, 422, "{route}");
    }
}

#[actix::test]
async fn commands_over_a_selection_refuse_an_unknown_tenant() {
    let scene = scene().await;
    let body = json!({"selection": {"from": "2020-01-01T00:00:00Z"}, "dry_run": true});
    for route in ["rejudge-batches", "event-replays", "submissions:cancel", "submissions:exclude"] {
        assert_eq!(scene.act(ADMIN, &format!("/v1/admin/{route}?tenant=typo"), &body).await.paths(), ["tenant"]);
        assert_eq!(scene.act(ADMIN, &format!("/v1/admin/{route}?tenant=other"), &body).await.status, 200);
    }
}
