//! `/v1/admin`: redrive, rejudge, cancel and batches, seen from outside: who may, what is answered, what is on record.

use diesel_async::RunQueryDsl;
use judge_relay_protocol::{Generation, SubmissionId};
use judge_relay_store::db::sql::Sql;
use judge_relay_store::delivery::transitions::{Park, park};
use serde_json::{Value, json};

use super::{CLIENT, STRANGER, api, submission, token_row};
use crate::harness::app::{ApiOnly, TestApp};
use crate::harness::seed::{TENANT, new_submission};

/// An operator of the tenant `judge`.
pub const OPERATOR: &str = "operator-secret-token";

pub async fn scene() -> TestApp<ApiOnly> {
    let scene = api().await;
    token_row(&scene.pool, OPERATOR, "judge", "operator").await.expect("a token");
    scene
}

impl TestApp<ApiOnly> {
    pub async fn made(&self, key: &str) -> String {
        self.submit(key, &submission()).await.json()["id"].as_str().expect("an id").to_owned()
    }

    pub async fn parked(&self, key: &str) -> String {
        let id = self.made(key).await;
        let row = Park {
            submission: SubmissionId(id.parse().expect("an id")),
            generation: Generation(1),
            boundary: "JudgeDispatcher",
            cause_class: "refused_400".to_owned(),
            summary: "the judge refused the request",
            message: "no".to_owned(),
            event_id: None,
        };
        park(&mut self.pool.get().await.expect("a connection"), &[row]).await.expect("parked");
        id
    }

    pub async fn one(&self, sql: &'static str) -> String {
        let mut connection = self.pool.get().await.expect("a connection");
        Sql::fixed(sql).get_result(&mut connection).await.expect("a row")
    }
}

/// Who did what, with which outcome, to how many.
pub const RECORD: &str =
    "select coalesce(string_agg(actor || ': ' || action || ': ' || outcome || ': ' || (details ->> 'count'), '; '
                      order by at), '') from operator_actions where action <> 'token.create'";

#[actix::test]
async fn a_parked_submission_is_redriven_once_and_the_second_call_says_why_not() {
    let scene = scene().await;
    let id = scene.parked("k").await;
    let path = format!("/v1/admin/submissions/{id}:redrive");
    let wakes = scene.wakes();
    let answer = scene.act(OPERATOR, &path, &Value::Null).await;
    assert_eq!((answer.status, &answer.json()["outcome"]), (200, &json!("redriven")), "{answer:?}");
    assert_eq!(scene.wakes(), wakes + 1);
    let status_url = answer.json()["status_url"].as_str().expect("an address").to_owned();
    assert_eq!(scene.get(&status_url, CLIENT).await.json()["state"], "pending");
    let again = scene.act(OPERATOR, &path, &Value::Null).await.problem(409);
    assert_eq!(again["detail"], "Nothing was changed: it is pending, not parked: it is already being processed.");
    let record = "operator of judge: submission.redrive: done: 1; \
                  operator of judge: submission.redrive: it is pending, not parked: it is already being processed: 0";
    assert_eq!(scene.one(RECORD).await, record);
}

#[actix::test]
async fn only_operators_and_administrators_of_the_tenant_may() {
    let scene = scene().await;
    token_row(&scene.pool, "v", "judge", "viewer").await.expect("a token");
    token_row(&scene.pool, "o", "other", "operator").await.expect("a token");
    let id = scene.parked("k").await;
    for verb in ["redrive", "rejudge", "cancel"] {
        let path = format!("/v1/admin/submissions/{id}:{verb}");
        scene.act("", &path, &Value::Null).await.problem(401);
        for token in [CLIENT, "v"] {
            scene.act(token, &path, &Value::Null).await.problem(403);
        }
        scene.act("o", &path, &Value::Null).await.problem(404);
        scene.act(OPERATOR, &format!("/v1/admin/submissions/none:{verb}"), &Value::Null).await.problem(404);
    }
    let selection = json!({"selection": {"problem_id": "p"}});
    for (path, body) in [
        ("/v1/admin/rejudge-batches", selection),
        ("/v1/admin/dead-letters:redrive", json!({"cause_class": "refused_400"})),
    ] {
        scene.act(CLIENT, path, &body).await.problem(403);
        scene.act("v", path, &body).await.problem(403);
    }
    scene.get("/v1/admin/rejudge-batches", CLIENT).await.problem(403);
    assert_eq!(scene.one("select state from submissions").await, "parked");
    assert_eq!(scene.one(RECORD).await, "");
}

#[actix::test]
async fn a_rejudge_makes_a_generation_with_the_patched_request_or_lists_every_problem() {
    let scene = scene().await;
    let id = scene.made("k").await;
    let path = format!("/v1/admin/submissions/{id}:rejudge");
    let answer = scene.act(OPERATOR, &path, &Value::Null).await;
    assert_eq!((answer.status, &answer.json()["generation"]), (202, &json!(2)), "{answer:?}");

    let bad = json!({"patch": {"test": {"cases": [{"input": 1, "output": "b"}], "policy": "never"}}});
    let paths = scene.act(OPERATOR, &path, &bad).await.paths();
    for problem in ["$.patch.test.cases[0].input", "$.patch.test.policy"] {
        assert!(paths.iter().any(|path| path == problem), "{paths:?}");
    }
    let refused = scene.act(OPERATOR, &path, &json!({"lane": "none", "patch": {"judge": {}}, "more": 1})).await;
    assert_eq!(refused.paths(), ["$.more", "$.lane", "$.patch"]);
    assert_eq!(scene.one("select max(generation)::text from judge_requests").await, "2", "nothing was changed");

    let good = json!({"lane": "contest", "patch": {"data": {"type": "url", "url": "http://example.com/tests.zip"}, "test": {"cases": [{"input": "a", "output": "b"}], "policy": "fuse"}}});
    assert_eq!(scene.act(OPERATOR, &path, &good).await.json()["generation"], 3);
    let text = "select generation || ' ' || (body::json #>> '{test,policy}') from judge_requests order by generation desc limit 1";
    assert_eq!(scene.one(text).await, "3 fuse");
    let read = scene.get(&format!("/v1/submissions/{id}"), CLIENT).await.json();
    assert_eq!((&read["generation"], &read["lane"], &read["state"]), (&json!(3), &json!("contest"), &json!("pending")));
}

#[actix::test]
async fn a_body_that_is_not_declared_as_json_is_not_silently_ignored() {
    let scene = scene().await;
    let id = scene.made("k").await;
    let path = format!("/v1/admin/submissions/{id}:rejudge");
    let headers = [("Content-Type", "application/x-www-form-urlencoded")];
    scene.send("POST", &path, OPERATOR, &headers, "{}").await.problem(415);
    assert_eq!(scene.one("select max(generation)::text from submissions").await, "1");
}

#[actix::test]
async fn the_judges_back_end_cancels_its_own_submissions_and_no_others() {
    let scene = scene().await;
    let id = scene.made("k").await;
    let path = format!("/v1/submissions/{id}:cancel");
    scene.act(STRANGER, &path, &Value::Null).await.problem(404);
    let answer = scene.act(CLIENT, &path, &Value::Null).await;
    assert_eq!((answer.status, &answer.json()["state"]), (200, &json!("cancelled")), "{answer:?}");
    assert_eq!(answer.json()["cancelled_generation"], 1);
    scene.act(CLIENT, &path, &Value::Null).await.problem(409);
    let read = scene.get(&format!("/v1/submissions/{id}"), CLIENT).await.json();
    assert_eq!((&read["state"], &read["where"]["stage"]), (&json!("cancelled"), &json!("cancelled")));
    let admin = format!("/v1/admin/submissions/{id}:cancel");
    scene.act(OPERATOR, &admin, &Value::Null).await.problem(409);
}

#[actix::test]
async fn only_an_operator_who_asks_for_it_cancels_a_rejudge() {
    let scene = api().await;
    for role in ["client", "operator"] {
        token_row(&scene.pool, role, TENANT, role).await.expect("a token");
    }
    let id = scene.database.judged(new_submission("k"), "Accepted").await.submission;
    scene.database.rejudge(id).await;

    let path = format!("/v1/submissions/{id}:cancel");
    let cancel = async |token: &str, query: &str| scene.act(token, &format!("{path}{query}"), &Value::Null).await;
    for (token, query, status) in [
        ("client", "", 409),
        ("client", "?only_unjudged=true", 409),
        ("client", "?only_unjudged=false", 403),
        ("client", "?only_unjudged=no", 422),
        ("operator", "", 409),
    ] {
        cancel(token, query).await.problem(status);
    }
    assert_eq!(scene.database.row("select state, generation from submissions").await, "pending 2");
    assert_eq!(cancel("operator", "?only_unjudged=false").await.json_with(200)["state"], "judged");
}

#[actix::test]
async fn dead_letters_of_a_cause_are_shown_first_and_then_redriven() {
    let scene = scene().await;
    let ids = [scene.parked("a").await, scene.parked("b").await];
    let path = "/v1/admin/dead-letters:redrive";
    let dry = scene.act(OPERATOR, path, &json!({"cause_class": "refused_400", "dry_run": true})).await.json();
    assert_eq!((&dry["matched"], &dry["redriven"], &dry["left"]), (&json!(2), &json!(0), &json!(0)));
    let named: Vec<&Value> =
        dry["items"].as_array().expect("a list").iter().map(|item| &item["submission_id"]).collect();
    assert_eq!(named, [&json!(ids[0]), &json!(ids[1])]);
    assert_eq!(scene.one("select string_agg(state, ' ') from submissions").await, "parked parked");

    let dead_letter = dry["items"][0]["dead_letter_id"].clone();
    let nobody = json!("01890000-0000-7000-8000-000000000000");
    let by_id = scene.act(OPERATOR, path, &json!({"ids": [dead_letter, nobody]})).await.json();
    let outcomes: Vec<&str> = by_id["items"]
        .as_array()
        .expect("a list")
        .iter()
        .map(|item| item["outcome"].as_str().expect("a word"))
        .collect();
    assert_eq!(outcomes, ["redriven", "not_found"]);
    let again = scene.act(OPERATOR, path, &json!({"ids": [dead_letter]})).await.json();
    assert_eq!(again["items"][0]["reason"], "it was resolved by operator of judge already");

    let rest = scene.act(OPERATOR, path, &json!({"cause_class": "refused_400"})).await.json();
    assert_eq!((&rest["matched"], &rest["redriven"]), (&json!(1), &json!(1)));
    assert_eq!(scene.one("select string_agg(state, ' ') from submissions").await, "pending pending");
    let both = scene.act(OPERATOR, path, &json!({"ids": [], "cause_class": "x", "dry_run": 1})).await;
    assert_eq!(both.paths(), ["$.ids", "$.ids", "$.dry_run"]);
}

#[actix::test]
async fn a_batch_is_previewed_made_read_and_controlled() {
    let scene = scene().await;
    for key in ["a", "b"] {
        scene.made(key).await;
    }
    let path = "/v1/admin/rejudge-batches";
    let dry = scene.act(OPERATOR, path, &json!({"selection": {"problem_id": "p"}, "dry_run": true})).await;
    let by = json!([{"state": "pending", "verdict": null, "count": 2}]);
    assert_eq!((dry.status, &dry.json()["count"], &dry.json()["by"]), (200, &json!(2), &by));
    assert_eq!(scene.act(OPERATOR, path, &json!({"selection": {}})).await.paths(), ["$.selection"]);

    let made = scene.act(OPERATOR, path, &json!({"selection": {"problem_id": "p"}, "reason": "new tests"})).await;
    assert_eq!(made.status, 201, "{made:?}");
    let address = made.header("location").expect("an address").to_owned();
    let read = scene.get(&address, OPERATOR).await.json();
    assert_eq!(
        (&read["state"], &read["reason"], &read["open_max"]),
        (&json!("running"), &json!("new tests"), &json!(1_000))
    );
    assert_eq!(read["selection"], json!({"problem_id": "p"}));
    for (verb, state) in [("pause", "paused"), ("resume", "running"), ("cancel", "cancelled")] {
        let answer = scene.act(OPERATOR, &format!("{address}:{verb}"), &Value::Null).await;
        assert_eq!((answer.status, &answer.json()["state"]), (200, &json!(state)), "{answer:?}");
    }
    scene.act(OPERATOR, &format!("{address}:resume"), &Value::Null).await.problem(409);
    let listed = scene.get(path, OPERATOR).await.json();
    assert_eq!(listed["items"].as_array().expect("a list").len(), 1);
    token_row(&scene.pool, "o", "other", "operator").await.expect("a token");
    scene.get(&address, "o").await.problem(404);
    scene.act("o", &format!("{address}:cancel"), &Value::Null).await.problem(404);
    assert_eq!(scene.get(path, "o").await.json()["items"], json!([]));
}

#[actix::test]
async fn batches_and_replays_are_listed_page_by_page() {
    let scene = scene().await;
    scene.made("k").await;
    for list in ["/v1/admin/rejudge-batches", "/v1/admin/event-replays"] {
        for reason in ["first", "second", "third"] {
            let body = json!({"selection": {"problem_id": "p"}, "reason": reason});
            assert_eq!(scene.act(OPERATOR, list, &body).await.status, 201, "{list}");
        }
        let (mut found, mut next) = (Vec::new(), Some(format!("{list}?limit=2")));
        while let Some(url) = next {
            let page = scene.get(&url, OPERATOR).await.json();
            let reasons = page["items"].as_array().expect("a list").iter().map(|item| item["reason"].to_string());
            found.push(reasons.collect::<Vec<_>>().join(","));
            next = page["next_url"].as_str().map(str::to_owned);
        }
        assert_eq!(found, ["\"third\",\"second\"", "\"first\""], "{list}");
        scene.get(&format!("{list}?limit=0"), OPERATOR).await.problem(422);
    }
}
