//! What was made by HTTP and what was made by `enqueue()` are known to each other.

use serde_json::json;

use super::{ADMIN, CLIENT, api, request, submission};
use crate::harness::app::{Answer, ApiOnly, TestApp};
use crate::harness::command::run_on;
use crate::harness::database::rows;

#[actix::test]
async fn the_same_key_and_content_are_the_same_submission_by_http_and_by_sql() {
    let scene = api().await;
    let database = &scene.database.client;
    let text = request().to_string();
    let call = |key: &str| format!("select enqueue($${text}$$, 'u', 'p', '{key}', tenant => 'judge')");
    let by_http = scene.submit("1", &submission()).await.json();
    assert_eq!(json!(rows(database, &call("1")).await), json!([by_http["id"]]));
    let by_sql = rows(database, &call("2")).await;
    let answer = scene.submit("2", &submission()).await;
    assert_eq!((answer.status, answer.header("idempotency-replayed")), (202, Some("true")));
    assert_eq!(json!(by_sql), json!([answer.json()["id"]]));
}

/// One request in three notations.
fn notations() -> [String; 3] {
    let request = request();
    let reordered = format!(r#"{{"test":{},"judge":{}}}"#, request["test"], request["judge"]);
    let spaced = format!("{request:#}").replace("1000,", "1000.0,").replace("cpp", "\\u0063pp");
    [reordered, spaced, request.to_string()]
}

async fn post(scene: &TestApp<ApiOnly>, key: &str, user: &str, request: &str) -> Answer {
    let body = format!(r#"{{"user_id":"{user}","problem_id":"p","request":{request}}}"#);
    scene.send("POST", "/v1/submissions", CLIENT, &[("Idempotency-Key", key)], body).await
}

fn call(key: &str, user: &str, request: &str) -> String {
    format!("select enqueue($${request}$$, '{user}', 'p', '{key}', tenant => 'judge')")
}

#[actix::test]
async fn a_retry_in_another_notation_is_the_same_submission() {
    let scene = api().await;
    let database = &scene.database.client;
    let [reordered, spaced, _] = notations();
    post(&scene, "http", "u", &reordered).await;
    rows(database, &call("sql", "u", &spaced)).await;
    for key in ["http", "sql"] {
        let id = rows(database, &format!("select id from submissions where idempotency_key = '{key}'")).await;
        for text in notations() {
            assert_eq!(post(&scene, key, "u", &text).await.json()["id"], id[0], "{key}: {text}");
            assert_eq!(rows(database, &call(key, "u", &text)).await, id, "{key}: {text}");
        }
        for (user, text) in [("other", &reordered), ("u", &reordered.replace("return 42", "return  42"))] {
            post(&scene, key, user, text).await.problem(409);
            let error = database.simple_query(&call(key, user, text)).await.unwrap_err();
            assert_eq!(error.code().unwrap().code(), "23505", "{key}");
        }
    }
    // Retention removes the first request of a rejudged submission.
    rows(database, "delete from judge_requests").await;
    for (key, text) in [("http", &spaced), ("sql", &reordered)] {
        assert_eq!(post(&scene, key, "u", text).await.json()["id"], rows(database, &call(key, "u", text)).await[0]);
    }
}

#[actix::test]
async fn a_repeated_key_is_answered_with_the_current_state() {
    let scene = api().await;
    let id = scene.made("k").await;
    for (verb, state, generation) in [("cancel", "cancelled", 1), ("rejudge", "pending", 2)] {
        scene.act(ADMIN, &format!("/v1/admin/submissions/{id}:{verb}"), &json!(null)).await;
        let single = scene.submit("k", &submission()).await.json();
        assert_eq!((&single["state"], &single["generation"]), (&json!(state), &json!(generation)));
        let batch = json!({"items": [super::with("/idempotency_key", json!("k"))]});
        assert_eq!(scene.act(CLIENT, "/v1/submissions:batch", &batch).await.json()["items"][0]["submission"], single);
    }
}

#[actix::test]
async fn a_shadow_tenant_can_be_read_but_takes_no_submissions() {
    let scene = api().await;
    scene.made("copy").await;
    scene.one("update submissions set tenant = '~shadow:judge' returning tenant").await;
    let path = "/v1/submissions?tenant=~shadow:judge";
    assert_eq!(scene.post(path, ADMIN, "k", &submission()).await.paths(), ["query tenant"]);
    let batch = json!({"items": [super::with("/idempotency_key", json!("k"))]});
    assert_eq!(
        scene.act(ADMIN, "/v1/submissions:batch?tenant=~shadow:judge", &batch).await.json()["items"][0]["status"],
        422
    );
    let command = ["submissions", "submit", "docs/examples/submission.json", "--key=k", "--tenant=~shadow:judge"];
    assert_eq!(run_on(scene.database_url(), &command).status.code(), Some(1));
    assert_eq!(scene.get(path, ADMIN).await.json()["items"].as_array().unwrap().len(), 1);
}
