//! Figures that depend on what other processes, schemas and roles do.

use judge_relay_lab::variables::ADMIN_TOKEN;
use judge_relay_store::reports::statistics;

use super::until_contains;
use crate::harness::app::TestApp;
use crate::harness::database::{TestDatabase, connect, rows, until};
use crate::harness::seed::request_text;

fn enqueue(key: &str) -> String {
    format!("select enqueue($${}$$, 'user', 'problem', '{key}');", request_text(1))
}

#[actix::test]
async fn the_lease_of_a_dead_replica_counts_as_expired_and_a_released_one_does_not() {
    let service = TestApp::builder().serve().await;
    let client = connect(service.database_url()).await;
    let expired = "update outbox_events set claimed_by = gen_random_uuid(), claim_until = clock_timestamp();";
    let released = "update outbox_events set claim_fence = 1";
    let keys = ["a", "b", "c"].map(|key| enqueue(key).replace("int main(){}", "// verdict: never"));
    rows(&client, &format!("{} {} {expired} {} {released}", keys[0], keys[1], keys[2])).await;
    until(&client, "select count(published_at) from outbox_events", "3").await;
    let metrics = service.get("/metrics", ADMIN_TOKEN).await.text;
    assert!(metrics.contains("judge_relay_outbox_lease_expired_total 2\n"), "{metrics}");
}

#[actix::test]
async fn a_submission_of_a_long_transaction_is_counted_once() {
    let database = TestDatabase::fresh().await;
    let backend = connect(&database.stores.database_url).await;
    // PostgreSQL does not show when this transaction began, as for the sessions of other roles.
    rows(&backend, "set track_activities = off").await;
    rows(&backend, &enqueue("short")).await;
    rows(&backend, &format!("begin; {}", enqueue("long"))).await;
    let now = database.row("select clock_timestamp()").await;
    until_contains("t", async || {
        statistics::count(&database.pool).await.unwrap();
        database.row(&format!("select counted_until > '{now}' from journey_statistics_mark")).await
    })
    .await;
    let counted = "select sum(passed) from journey_statistics where stage = 'submit' group by span_seconds";
    assert_eq!(database.rows(counted).await, ["1"; 3]);
    rows(&backend, "commit").await;
    for _ in 0..2 {
        statistics::count(&database.pool).await.unwrap();
        assert_eq!(database.rows(counted).await, ["2"; 3]);
    }
}

#[actix::test]
async fn a_rejudge_is_no_first_verdict() {
    let service = TestApp::builder().serve().await;
    let metrics = async || service.get("/metrics", ADMIN_TOKEN).await.text;
    service.database.execute("update lanes set paused = true").await;
    let id = service.submit("one", "// verdict: ac").await;
    service.database.execute("update submissions set created_at = now() - interval '301 s'").await;
    service.database.execute("update lanes set paused = false").await;
    until_contains(r#"first_verdict_seconds_bucket{lane="default",le="900"} 1"#, metrics).await;
    let path = format!("/v1/admin/submissions/{id}:rejudge");
    let rejudged = service.send("POST", &path, ADMIN_TOKEN, &[("Idempotency-Key", "again")], "").await;
    assert!(rejudged.status < 300, "{}", rejudged.text);
    let text = until_contains(r#"results_total{disposition="applied"} 2"#, metrics).await;
    assert!(text.contains(r#"first_verdict_seconds_bucket{lane="default",le="300"} 0"#), "{text}");
    let counts = text.lines().filter(|line| line.starts_with("judge_relay_first_verdict_seconds_count"));
    assert_eq!(counts.map(|line| line.rsplit_once(' ').unwrap().1.parse::<u32>().unwrap()).sum::<u32>(), 1);
}

#[actix::test]
async fn no_client_chooses_a_label() {
    let service = TestApp::builder().serve().await;
    for path in ["/made-up", "/v1/submissions/made-up", "/dashboard/made-up", "/dashboard/api/made-up"] {
        service.get(path, "made-up").await;
    }
    let text = service.get("/metrics", ADMIN_TOKEN).await.text;
    assert!(!text.contains("made-up"), "{text}");
    for series in [
        r#"http_responses_total{route="/v1/submissions/{id}",status="401"} 1"#,
        r#"http_responses_total{route="other",status="404"}"#,
        concat!("build_info{version=\"", env!("CARGO_PKG_VERSION")),
        "\nprocess_resident_memory_bytes ",
    ] {
        assert!(text.contains(series), "{series}: {text}");
    }
}
