//! Validation, limits and lists, on an API without a sender.

use serde_json::{Value, json};

use crate::harness::app::{Answer, ApiOnly, TestApp};
use crate::harness::database::rows;
use crate::http::{ADMIN, api, token_row};

const URL: &str = "https://judge.example/hook";
const DELIVERED: &str = "
    insert into webhook_deliveries (endpoint_id, position, event_id, aggregate_type, aggregate_id, state)
    select e.id, l.position, l.id, aggregatetype, aggregateid, 'delivered' from webhook_endpoints e, event_log l";

async fn post(scene: &TestApp<ApiOnly>, path: &str, body: Value) -> Answer {
    scene.post(&format!("/v1/admin/webhooks{path}"), ADMIN, "", &body).await
}

#[actix::test]
async fn bad_input_is_refused_with_its_field() {
    let scene = api().await;
    assert_eq!(post(&scene, "", json!({})).await.paths(), ["$.name", "$.url"]);
    let bad = json!({"name": "a b", "url": 1, "event_types": ["Submission*"], "details": "yes", "more": 1});
    assert_eq!(post(&scene, "", bad).await.paths(), ["$.more", "$.name", "$.url", "$.event_types", "$.details"]);
    for number in 0..20 {
        assert_eq!(post(&scene, "", json!({"name": format!("h{number}"), "url": URL})).await.status, 201);
    }
    for (name, reason) in [("h0", "exists"), ("h20", "20 endpoints")] {
        assert!(post(&scene, "", json!({"name": name, "url": URL})).await.problem(409).to_string().contains(reason));
    }
    for url in [
        "judge.example",
        "ftp://judge.example",
        "http://u:password1/@judge.example",
        "http://u:password1@127.0.0.1",
        "http://judge.example/\0",
        "http://[::1]/",
        "http://LOCALHOST./",
    ] {
        let answer = scene.send("PATCH", "/v1/admin/webhooks/h0", ADMIN, &[], json!({"url": url}).to_string()).await;
        assert!(answer.paths() == ["$.url"] && !answer.text.contains("password1"), "{answer:?}");
    }
    assert_eq!(post(&scene, "/h0:rotate", json!({"overlap_seconds": 99_999_999})).await.paths(), ["$.overlap_seconds"]);
    for status in [200, 200, 200, 200, 409] {
        assert_eq!(post(&scene, "/h0:rotate", json!({})).await.status, status);
    }
    assert_eq!(post(&scene, "/h0:repeat", json!({"selection": {}})).await.paths(), ["$.selection"]);
    assert_eq!(scene.get("/v1/admin/webhooks/h0/deliveries?state=x", ADMIN).await.paths(), ["query state"]);
    scene.get("/v1/admin/webhooks/%00", ADMIN).await.problem(404);
    assert_eq!(scene.send("DELETE", "/v1/admin/webhooks/h0", ADMIN, &[], "").await.status, 204);
    assert_eq!(post(&scene, "", json!({"name": "h0", "url": URL})).await.status, 201);
}

#[actix::test]
async fn a_private_url_is_only_saved_for_the_default_tenant() {
    let scene = api().await;
    token_row(&scene.pool, "the default tenant's token", "default", "admin").await.unwrap();
    let private = json!({"name": "h", "url": "http://10.1.0.1/"});
    assert_eq!(scene.post("/v1/admin/webhooks", "the default tenant's token", "", &private).await.status, 201);
    assert_eq!(post(&scene, "", private).await.paths(), ["$.url"]);
    post(&scene, "", json!({"name": "h", "url": URL})).await;
    let moved = scene.send("PATCH", "/v1/admin/webhooks/h", ADMIN, &[], r#"{"url": "http://10.1.0.1/"}"#).await;
    assert_eq!(moved.paths(), ["$.url"]);
}

#[actix::test]
async fn a_reserved_event_type_in_the_wrong_case_is_refused_and_an_unknown_one_gives_a_warning() {
    let scene = api().await;
    super::log_events(&scene.database.client, "judge", "RatingChanged").await;
    super::log_events(&scene.database.client, "other", "Private").await;
    let wrong_case = post(&scene, "", json!({"name": "h", "url": URL, "event_types": ["submissionjudged"]})).await;
    assert!(wrong_case.paths() == ["$.event_types"] && wrong_case.text.contains("write SubmissionJudged instead"));

    let types = ["*", "SubmissionJudging", "RatingChanged"];
    let created = post(&scene, "", json!({"name": "h", "url": URL, "event_types": types})).await;
    assert!(created.status == 201 && created.json()["warnings"].is_null(), "{created:?}");
    let change = json!({"event_types": ["submission.judged", "ratingchanged", "Private"]}).to_string();
    let changed = scene.send("PATCH", "/v1/admin/webhooks/h", ADMIN, &[], change).await.json();
    let warnings: Vec<_> = changed["warnings"].as_array().unwrap().iter().filter_map(Value::as_str).collect();
    assert!(warnings[0].ends_with(" SubmissionJudged") && warnings[1].ends_with(" RatingChanged"), "{warnings:?}");
    assert_eq!((warnings.len(), &changed["event_types"][0]), (3, &json!("submission.judged")));
}

#[actix::test]
async fn the_limit_of_an_endpoint_is_set_kept_and_removed() {
    let scene = api().await;
    let create = async |max: i32| post(&scene, "", json!({"name": "h", "url": URL, "concurrency_max": max})).await;
    for max in [0, 101] {
        assert_eq!(create(max).await.paths(), ["$.concurrency_max"]);
    }
    assert_eq!(create(2).await.json()["concurrency_max"], 2);
    for (change, max) in [(r#"{"details": true}"#, json!(2)), (r#"{"concurrency_max": null}"#, Value::Null)] {
        assert_eq!(
            scene.send("PATCH", "/v1/admin/webhooks/h", ADMIN, &[], change).await.json()["concurrency_max"],
            max
        );
    }
}

#[actix::test]
async fn only_the_environments_administrator_reads_what_a_private_address_answered() {
    let scene = api().await;
    let database = &scene.database.client;
    post(&scene, "", json!({"name": "h", "url": URL})).await;
    super::log_events(database, "judge", "a1").await;
    rows(database, DELIVERED).await;
    token_row(&scene.pool, "an admin's token", "judge", "admin").await.unwrap();
    for is_private in [true, false] {
        let attempt = json!({"at": "2030-01-01T00:00:00Z", "duration_ms": 1, "status": 500, "error": "HTTP 500",
                             "answer": "no such table", "location": "/inside", "answer_is_private": is_private});
        let record = format!(
            "update webhook_endpoints set last_attempt = '{attempt}', test_result = '{attempt}';
             update webhook_deliveries set history = '[{attempt}]'"
        );
        rows(database, &record).await;
        let reads = ["", "/h", "/h/deliveries"].map(|path| ("GET", path));
        let actions = ["/h:disable", "/h:enable", "/h:rotate", "/h:test"].map(|path| ("POST", path));
        for (method, path) in reads.into_iter().chain(actions).chain([("PATCH", "/h")]) {
            for token in [ADMIN, "an admin's token"] {
                let body = match (method, path) {
                    ("PATCH", _) => r#"{"details": false}"#,
                    (_, "/h:rotate") => r#"{"overlap_seconds": 0}"#,
                    _ => "",
                };
                let answer = scene.send(method, &format!("/v1/admin/webhooks{path}"), token, &[], body).await;
                assert!(answer.text.contains("HTTP 500"), "{path}: {answer:?}");
                for text in ["no such table", "/inside"] {
                    assert_eq!(answer.text.contains(text), token == ADMIN || !is_private, "{path}: {answer:?}");
                }
            }
        }
    }
}

#[actix::test]
async fn one_delivery_of_a_replayed_event_is_read_with_its_payload_and_repeated_alone() {
    let scene = api().await;
    let database = &scene.database.client;
    post(&scene, "", json!({"name": "h", "url": URL})).await;
    super::log_events(database, "judge", "a1 a1").await;
    rows(database, DELIVERED).await;
    rows(database, "update webhook_deliveries set event_id = (select id from event_log limit 1)").await;
    let list = async |query: &str| scene.get(&format!("/v1/admin/webhooks/h/deliveries?{query}"), ADMIN).await;
    let newest = list("").await.json()["items"][0].take();
    assert_eq!(newest.get("payload"), None);
    let one = list(&format!("position={}", newest["position"])).await;
    assert!(one.text.contains("12345678901234567890.10") && one.json()["items"][1].is_null(), "{one:?}");
    let selection = json!({"event_id": newest["event_id"], "position": newest["position"]});
    assert_eq!(post(&scene, "/h:repeat", json!({"selection": selection})).await.json()["count"], 1);
    assert_eq!(list("position=x").await.paths(), ["query position"]);
    assert_eq!(list("search=a").await.json()["items"], json!([]));
}

#[actix::test]
async fn a_time_range_is_listed_and_repeated_in_pages() {
    let scene = api().await;
    let database = &scene.database.client;
    post(&scene, "", json!({"name": "h", "url": URL})).await;
    for names in ["a1", &["b1"; 1_200].join(" "), "c1"] {
        super::log_events(database, "judge", names).await;
    }
    rows(database, DELIVERED).await;
    let times =
        rows(database, "select to_json(min(logged_at)) #>> '{}' from event_log group by type order by type").await;
    let repeat = async |after: &Value, dry_run: bool| {
        let body = json!({"selection": {"from": times[1], "to": times[2]}, "after": after, "dry_run": dry_run});
        post(&scene, "/h:repeat", body).await.json()
    };
    let pending = "select count(*), count(due_at) from webhook_deliveries where state = 'pending'";
    assert_eq!(repeat(&Value::Null, true).await["count"], 1_200);
    assert_eq!(rows(database, pending).await, ["0 0"]);
    let first = repeat(&Value::Null, false).await;
    assert_eq!(repeat(&first["next"], false).await, json!({"count": 200, "next": null}));
    assert_eq!(rows(database, pending).await, ["1200 1"]);

    let first = scene.get("/v1/admin/webhooks/h/deliveries?state=delivered&limit=1", ADMIN).await.json();
    let second = scene.get(first["next_url"].as_str().unwrap(), ADMIN).await.json();
    assert_eq!(
        json!([first["items"][0]["event_type"], second["items"][0]["event_type"], second["next"]]),
        json!(["c1", "a1", null])
    );
}

#[actix::test]
async fn a_change_with_the_previews_selection_leaves_out_what_started_to_match_later() {
    for (verb, state) in [("discard", "discarded"), ("repeat", "pending")] {
        let scene = api().await;
        let database = &scene.database.client;
        post(&scene, "", json!({"name": "h", "url": URL})).await;
        super::log_events(database, "judge", "a1 b1 c1 d1").await;
        rows(database, DELIVERED).await;
        rows(database, "update webhook_deliveries set state = 'parked' where aggregate_id in ('b', 'c')").await;
        let path = format!("/h:{verb}");
        let preview = post(&scene, &path, json!({"selection": {"state": "parked"}, "dry_run": true})).await.json();
        assert_eq!(preview["count"], 2);
        let swap =
            "update webhook_deliveries set state = case aggregate_id when 'b' then 'delivered' else 'parked' end";
        rows(database, swap).await;
        assert_eq!(post(&scene, &path, json!({"selection": preview["selection"]})).await.json()["count"], 1);
        let states = rows(database, "select state from webhook_deliveries order by position").await;
        assert_eq!(states, ["parked", "delivered", state, "parked"]);
    }
}

#[actix::test]
async fn a_preview_lists_up_to_5000_positions_and_otherwise_ends_with_its_last_event() {
    let scene = api().await;
    let database = &scene.database.client;
    post(&scene, "", json!({"name": "h", "url": URL})).await;
    let preview = async |names: &str| {
        super::log_events(database, "judge", names).await;
        rows(database, &format!("{DELIVERED} on conflict do nothing")).await;
        let body = json!({"selection": {"state": "delivered"}, "dry_run": true});
        post(&scene, "/h:repeat", body).await.json()["selection"].take()
    };
    let listed = preview(&["a1"; 5_000].join(" ")).await;
    let timed = preview("b1").await;
    assert!(listed["to"].is_null() && timed["positions"].is_null(), "{timed}");
    preview("c1").await;
    for (selection, count) in [(listed, 5_000), (timed, 5_001)] {
        let counted = post(&scene, "/h:repeat", json!({"selection": selection, "dry_run": true})).await;
        assert_eq!(counted.json()["count"], count);
    }
    for positions in [json!([]), json!(["1"]), json!(vec![1; 5_001])] {
        let answer = post(&scene, "/h:repeat", json!({"selection": {"positions": positions}})).await;
        assert_eq!(answer.paths(), ["$.selection.positions"]);
    }
}

#[actix::test]
async fn the_shown_url_keeps_its_credentials_but_cannot_take_them_to_another_host() {
    const SHOWN: &str = "https://***@judge.example/hook";
    let scene = api().await;
    let stored =
        async || rows(&scene.database.client, "select url, coalesce(credentials, '-') from webhook_endpoints").await;
    let patch = async |body: Value| scene.send("PATCH", "/v1/admin/webhooks/h", ADMIN, &[], body.to_string()).await;
    post(&scene, "", json!({"name": "h", "url": SHOWN})).await.problem(409);
    let created = post(&scene, "", json!({"name": "h", "url": "https://me:pass@judge.example/hook"})).await;
    assert_eq!(created.json()["url"], SHOWN);
    assert_eq!(patch(json!({"url": SHOWN, "expected": {"url": SHOWN}})).await.status, 200);
    patch(json!({"url": "https://***@other.example/hook", "details": true})).await.problem(409);
    assert_eq!(scene.get("/v1/admin/webhooks/h", ADMIN).await.json()["details"], false);
    assert_eq!(stored().await, [format!("{URL} bWU6cGFzcw==")]);

    assert_eq!(patch(json!({"url": URL})).await.json()["url"], URL);
    assert_eq!(stored().await, [format!("{URL} -")]);
    assert_eq!(patch(json!({"url": "https://me:pass@judge.example/hook"})).await.json()["url"], SHOWN);
    scene.send("DELETE", "/v1/admin/webhooks/h", ADMIN, &[], "").await;
    assert_eq!(stored().await, [" -"]);
}
