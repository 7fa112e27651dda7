//! The pages for operating the service name the true causes, and their links keep the reader's filters.

use serde_json::json;

use super::operators::{OPERATOR, scene};
use super::{ADMIN, api};
use crate::harness::wait::until_equal;

#[actix::test]
async fn only_heng_without_an_error_is_said_to_lack_the_observer_key() {
    let scene = scene().await;
    let session = scene.session(OPERATOR).await;
    let causes = async || {
        let page = scene.page(&session, "").await.text;
        ["To list the workers", "no observer key", "Not responding"].map(|text| page.contains(text))
    };
    until_equal("without a key", [true, true, false], causes).await;
    let frozen = r#"update controller_state set model = model || '{"is_judger": true}';
                    update controller_reports set polled_at = now(), error = 'timed out'"#;
    scene.database.execute(frozen).await;
    until_equal("frozen", [false, false, true], causes).await;
}

#[actix::test]
async fn the_link_to_parked_submissions_keeps_the_filter() {
    let scene = scene().await;
    scene.parked("parked").await;
    let page = scene.page(&scene.session(OPERATOR).await, "dead-letters?problem_id=p").await.text;
    assert!(page.contains("submissions?state=parked&amp;problem_id=p\""), "{page}");
}

#[actix::test]
async fn a_rejudge_without_a_reason_is_named_by_its_selection() {
    let scene = scene().await;
    crate::harness::problems::upload_pairs(&scene.pool, "judge", "sum", &[("1", "1")]).await;
    let batch = json!({"selection": {"problem_id": "sum", "scope": {"contest": "final"}}, "shadow": true});
    assert_eq!(scene.act(OPERATOR, "/v1/admin/rejudge-batches", &batch).await.status, 201);
    scene.database.execute("update rejudge_batches set state = 'compared'").await;
    let status = scene.get("/v1/status", OPERATOR).await.text;
    assert!(status.contains("The comparison “final · sum”"), "{status}");
    let charts = scene.page(&scene.session(OPERATOR).await, "charts").await.text;
    assert!(charts.contains(">final · sum<"), "{charts}");
}

#[actix::test]
async fn the_deliveries_of_a_disabled_endpoint_say_so() {
    let scene = api().await;
    scene.act(ADMIN, "/v1/admin/webhooks", &json!({"name": "h", "url": "https://judge.example/hook"})).await;
    let session = scene.session(ADMIN).await;
    let offers_enabling = async || scene.page(&session, "webhooks/h/deliveries").await.text.contains("h:enable");
    assert!(!offers_enabling().await);
    scene.act(ADMIN, "/v1/admin/webhooks/h:disable", &json!(null)).await;
    assert!(offers_enabling().await);
}
