//! Every filter of the list selects a rejudge.

use judge_relay_store::operator::rejudge_batches::work;
use judge_relay_store::reports::search::index;
use serde_json::{Value, json};

use super::overlaps::rejudge;
use super::shadows::{judged, run_until};
use crate::harness::app::TestApp;
use crate::harness::command::json_of;
use crate::harness::database::{TestDatabase, rows};
use crate::harness::seed::new_submission;
use crate::harness::socket::session_of;
use crate::http::{ADMIN, CLIENT, api, with};

#[actix::test]
async fn a_selection_matches_what_the_list_shows() {
    let scene = api().await;
    for (external_id, language, name) in [("a-1", "cpp", "Émile"), ("a-2", "python", "Émile"), ("b-1", "python", "Ann")]
    {
        let mut body = with("/request/judge/user/environment/language", json!(language));
        (body["external_id"], body["user_id"], body["user_name"]) =
            (json!(external_id), json!(name.len().to_string()), json!(name));
        assert_eq!(scene.submit(external_id, &body).await.status, 202);
    }
    let event = rows(&scene.database.client, "select event_id from outbox_events limit 1").await.remove(0);
    let ids = |items: &Value| items.as_array().unwrap().iter().map(|item| item["id"].clone()).collect::<Vec<_>>();
    for (filter, value, count) in [
        // The first one finds the index empty.
        ("language", "python", 2),
        ("search", "EMILE", 2),
        ("search", "-1", 2),
        ("search", event.as_str(), 1),
        ("q", "b-1", 1),
        ("q", "emile", 0),
        ("language", "cpp", 1),
    ] {
        let body = json!({"selection": {filter: value}, "dry_run": true});
        let preview = scene.post("/v1/admin/rejudge-batches?tenant=judge", ADMIN, "key", &body).await.json();
        let listed = scene.get(&format!("/v1/submissions?{filter}={value}"), CLIENT).await.json();
        assert_eq!((&preview["count"], ids(&preview["examples"])), (&json!(count), ids(&listed["items"])), "{body}");
    }
    let page = scene.page(&session_of(ADMIN), "submissions?q=emile&language=python").await.text;
    for field in [r#"name="selection.search" value="emile""#, r#"name="selection.language" value="python""#] {
        assert!(page.contains(field), "{field}: {page}");
    }
}

#[actix::test]
async fn bulk_actions_send_the_filters_of_their_page() {
    let scene = api().await;
    let mut body = with("/user_id", json!("ann"));
    body["problem_id"] = json!("sum");
    body["external_id"] = json!("a-1");
    body["scope"] = json!({"contest": "final", "course": "cs1"});
    body["lane"] = json!("default");
    assert_eq!(scene.submit("key", &body).await.status, 202);
    // The script trims a text unless it is `verbatim`, and a trimmed id would be another one.
    for (filter, field, value, kind) in [
        ("user_id", "user_id", "ann", "verbatim"),
        ("problem_id", "problem_id", "sum", "verbatim"),
        ("contest_id", "scope.contest", "final", "verbatim"),
        ("course_id", "scope.course", "cs1", "verbatim"),
        ("external_id", "external_id", "a-1", "verbatim"),
        ("lane", "lane", "default", "verbatim"),
        ("state", "state", "open", "verbatim"),
        ("from", "from", "2020-01-01T00:00:00Z", "verbatim"),
        ("to", "to", "2999-01-01T00:00:00Z", "verbatim"),
        ("stuck_seconds", "stuck_seconds", "0", "json"),
    ] {
        let page = scene.page(&session_of(ADMIN), &format!("submissions?{filter}={value}")).await.text;
        let input = format!(r#"name="selection.{field}" value="{value}" data-kind="{kind}""#);
        assert!(page.contains(&input), "the bulk actions lack the filter {filter}");
    }
}

#[actix::test]
async fn only_the_programs_of_one_language_get_more_time() {
    let relay = &TestApp::builder().by_hand().await;
    let ids = judged(relay, "p", 3).await;
    let python =
        format!("update judge_requests set body = replace(body, 'cpp', 'python') where submission_id <> '{}'", ids[0]);
    relay.database.execute(&python).await;
    let patch = json!({"limits": {"user": {"runtime": {"cpuTime": 5_000}}}});
    let batch = rejudge(relay, "batch --problem p --language python", &patch);
    assert_eq!(run_until(relay, batch, "done").await.items.judged, 2);
    let limits = "select cpu_time_ms from submissions s
                  join judge_requests r on (r.submission_id, r.generation) = (s.id, s.generation) order by id";
    assert_eq!(relay.database.rows(limits).await, ["1000", "5000", "5000"]);
}

#[tokio::test]
async fn a_selection_with_lookups_continues_after_a_step_without_matches() {
    let database = TestDatabase::fresh().await;
    let mut oldest = new_submission("oldest");
    oldest.request = oldest.request.replace("cpp", "c");
    database.submit_all(&[oldest]).await;
    // Copies without a request, whose ids lie before all others.
    let copies = "insert into submissions select copy.* from submissions s, generate_series(1, 10002) n,
                  jsonb_populate_record(s, jsonb_build_object('id', lpad(to_hex(n), 32, '0'), 'idempotency_key', n)) copy";
    database.execute(copies).await;
    let (batch, _) = json_of(&database, &["rejudge", "--json", "batch", "--language=c"]);
    let batch = batch["id"].as_str().unwrap().parse().unwrap();
    for expected in [Some(0), Some(1), None] {
        assert_eq!(work::select(&database.pool, batch, 10_000).await.unwrap(), expected);
    }
}

#[actix::test]
async fn an_item_loses_its_language_with_its_submission() {
    let database = TestDatabase::fresh().await;
    database.submit_all(&[new_submission("deleted")]).await;
    while index::step(&database.pool).await.unwrap() {}
    let (batch, _) = json_of(&database, &["rejudge", "--json", "batch", "--language=cpp"]);
    let batch = batch["id"].as_str().unwrap();
    work::select(&database.pool, batch.parse().unwrap(), 10).await.unwrap();
    let item = || json_of(&database, &["rejudge", "--json", "items", batch]).0[0].clone();
    assert_eq!(item()["language"], "cpp");

    // The search index still has the submission.
    database.execute("delete from judge_requests; delete from outbox_events; delete from submissions").await;
    let item = item();
    assert!(item["submission_id"].is_string() && item["language"].is_null(), "{item}");
}
