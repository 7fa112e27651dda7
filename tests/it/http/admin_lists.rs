//! Lists of the outbox, processes and audit log, and token rotation.

use serde_json::{Value, json};

use super::operators::{OPERATOR, scene};
use super::{ADMIN, SOURCE, api, submission, token_row};
use crate::harness::app::{ApiOnly, TestApp};

const ROWS: &str = "/v1/admin/outbox/rows";

impl TestApp<ApiOnly> {
    async fn items(&self, path: &str, token: &str) -> Vec<Value> {
        let answer = self.get(path, token).await;
        assert_eq!(answer.status, 200, "{answer:?}");
        answer.json()["items"].as_array().expect("a list").clone()
    }
}

#[actix::test]
async fn the_outbox_tells_what_waits_where_and_in_which_order_it_leaves() {
    let scene = scene().await;
    let mut made = Vec::new();
    for key in ["a", "b", "c"] {
        made.push(scene.made(key).await);
    }
    let lane = scene.items("/v1/admin/outbox", OPERATOR).await;
    let lane = lane.iter().find(|lane| lane["destination"] == "judge:default").expect("the lane");
    assert_eq!((&lane["due"], &lane["leased"], &lane["has_more"]), (&json!(3), &json!(0), &json!(false)), "{lane}");
    assert!(lane["oldest_at"].is_string());

    let (mut path, mut seen) = (format!("{ROWS}?destination=judge:default&state=due&limit=2"), Vec::new());
    loop {
        let page = scene.get(&path, OPERATOR).await.json();
        seen.extend(page["items"].as_array().expect("a list").clone());
        match page["next_url"].as_str() {
            Some(next) => path = next.to_owned(),
            None => break,
        }
    }
    assert_eq!(seen.iter().map(|row| row["submission_id"].as_str().expect("an id")).collect::<Vec<_>>(), made);
    assert_eq!(scene.items(&format!("{ROWS}?submission_id={}", made[1]), OPERATOR).await, [seen[1].clone()]);
    assert!(scene.items(&format!("{ROWS}?destination=judge:default&state=held"), OPERATOR).await.is_empty());
    assert_eq!(scene.get(ROWS, OPERATOR).await.paths(), ["query destination"]);

    token_row(&scene.pool, "v", "judge", "viewer").await.expect("a token");
    token_row(&scene.pool, "o", "other", "operator").await.expect("a token");
    let one = format!("{ROWS}/{}", seen[0]["event_id"].as_str().expect("an id"));
    let whole = scene.get(&one, OPERATOR).await.json();
    assert_eq!((&whole["state"], &whole["payload_redacted"]), (&json!("due"), &json!(false)), "{whole}");
    assert!(whole["columns"]["payload"].is_object() && whole["columns"]["fair_tag"].is_number(), "{whole}");
    let for_viewers = scene.get(&one, "v").await.json();
    assert_eq!((&for_viewers["columns"]["payload"], &for_viewers["payload_redacted"]), (&Value::Null, &json!(true)));
    scene.get(&one, "o").await.problem(404);
    assert!(scene.items(&format!("{ROWS}?destination=judge:default"), "o").await.is_empty(), "another tenant's");
}

#[actix::test]
async fn the_record_shows_a_tenant_its_own_actions_and_those_that_concern_all() {
    let scene = scene().await;
    token_row(&scene.pool, "o", "other", "operator").await.expect("a token");
    let id = scene.parked("k").await;
    scene.act(OPERATOR, &format!("/v1/admin/submissions/{id}:redrive"), &Value::Null).await;
    scene.act("o", "/v1/admin/lanes/default:pause", &Value::Null).await;
    scene.act(OPERATOR, "/v1/admin/lanes/default:resume", &Value::Null).await;
    let seen = async |query: &str, token: &str| -> Vec<String> {
        let items = scene.items(&format!("/v1/admin/audit{query}"), token).await;
        let action = |item: Value| item["action"].as_str().expect("a word").to_owned();
        items.into_iter().map(action).filter(|action| action != "token.create").collect()
    };
    assert_eq!(seen("", OPERATOR).await, ["lane.resume", "lane.pause", "submission.redrive"]);
    assert_eq!(seen("", "o").await, ["lane.resume", "lane.pause"]);
    assert_eq!(seen("?action=lane&actor=operator+of+judge", OPERATOR).await, ["lane.resume"]);
    assert_eq!(seen(&format!("?target={id}"), OPERATOR).await, ["submission.redrive"]);
    assert_eq!(seen("?to=2020-01-01T00:00:00Z", OPERATOR).await, Vec::<String>::new());
    let first = scene.get("/v1/admin/audit?limit=1", OPERATOR).await.json();
    let next = first["next_url"].as_str().expect("more");
    assert_eq!(scene.items(next, OPERATOR).await[0]["action"], "lane.pause");
}

#[actix::test]
async fn streams_and_processes_are_shown_as_they_are() {
    let scene = scene().await;
    let streams = scene.items("/v1/admin/streams", OPERATOR).await;
    let names: Vec<&Value> = streams.iter().map(|stream| &stream["name"]).collect();
    assert_eq!(names, ["judge:contest", "judge:default", "judge:rejudge", "judge:run", "results", "events"]);
    assert!(streams.iter().all(|stream| stream["exists"] == false), "nothing has made them");
    let instance = uuid::Uuid::new_v4();
    judge_relay_store::delivery::instances::heartbeat(&scene.pool, instance, "pod-1").await.expect("beaten");
    let processes = scene.items("/v1/admin/instances", OPERATOR).await;
    assert_eq!(
        (&processes[0]["hostname"], &processes[0]["is_alive"]),
        (&json!("pod-1"), &json!(true)),
        "{processes:?}"
    );
}

#[actix::test]
async fn two_tokens_of_one_name_live_until_the_older_is_revoked() {
    let scene = api().await;
    let tokens = "/v1/admin/tokens";
    let body = json!({"name": "ci", "tenant": "judge", "role": "client"}).to_string();
    let token = |answer: super::Answer| {
        assert_eq!(answer.status, 201, "{answer:?}");
        answer.json()["token"].as_str().expect("a token").to_owned()
    };
    let older = token(scene.send("POST", tokens, ADMIN, &[], body).await);
    let rotate = format!("{tokens}/ci:rotate");
    let newer = token(scene.send("POST", &rotate, ADMIN, &[], "").await);
    scene.send("POST", &rotate, ADMIN, &[], "").await.problem(409);
    for token in [&older, &newer] {
        assert_eq!(scene.post("/v1/submissions", token, token, &submission()).await.status, 202);
    }
    let listed = async || {
        let items = scene.items(tokens, ADMIN).await;
        let ours = items.into_iter().filter(|item| item["name"] == "ci");
        ours.map(|item| (item["is_replaced"] == true, item["last_used_at"].is_string())).collect::<Vec<_>>()
    };
    assert_eq!(listed().await, [(true, true), (false, true)]);
    assert_eq!(scene.send("DELETE", &format!("{tokens}/ci?which=older"), ADMIN, &[], "").await.status, 204);
    scene.get("/v1/submissions", &older).await.problem(401);
    assert_eq!(scene.get("/v1/submissions", &newer).await.status, 200);
    scene.send("DELETE", &format!("{tokens}/ci?which=older"), ADMIN, &[], "").await.problem(409);
    assert_eq!(scene.send("POST", &rotate, ADMIN, &[], "").await.status, 201, "and so on");
    for which in ["?which=older", ""] {
        assert_eq!(scene.send("DELETE", &format!("{tokens}/ci{which}"), ADMIN, &[], "").await.status, 204);
    }
    assert_eq!(listed().await, [], "both are gone");
    assert!(!scene.get("/v1/admin/audit", ADMIN).await.text.contains(SOURCE));
}
