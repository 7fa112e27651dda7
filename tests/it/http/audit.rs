//! Rejected actions in the audit log, and the dashboard's search in it.

use judge_relay_api::{Permission, endpoints};
use judge_relay_store::audit::REJECTIONS_MAX;
use serde_json::{Value, json};

use super::operators::{OPERATOR, scene};
use super::{ADMIN, CLIENT, token_row};
use crate::harness::app::{ApiOnly, TestApp};

/// Creates the token `site` and the endpoint `backend` twice, and replaces the token twice.
async fn with_conflicts() -> TestApp<ApiOnly> {
    let scene = scene().await;
    for (path, body) in [
        ("/v1/admin/tokens", json!({"name": "site", "tenant": "judge", "role": "client"})),
        ("/v1/admin/webhooks", json!({"name": "backend", "url": "https://site.test/hook"})),
        ("/v1/admin/tokens/site:rotate", Value::Null),
    ] {
        assert_eq!(scene.act(ADMIN, path, &body).await.status, 201, "{path}");
        scene.act(ADMIN, path, &body).await.problem(409);
    }
    scene
}

#[test]
fn every_operator_action_has_a_name() {
    let unnamed = endpoints().into_iter().filter(|endpoint| {
        let operates = matches!(
            endpoint.permission(),
            Some(Permission::Operate | Permission::ManageTokens | Permission::SharedControls)
        );
        // Filling in a gradebook changes nothing.
        let changes = endpoint.method != "GET" && !endpoint.path.ends_with("/gradebook");
        operates && changes && endpoint.action.is_none()
    });
    assert_eq!(unnamed.map(|endpoint| endpoint.path).collect::<Vec<_>>(), [""; 0]);
}

#[actix::test]
async fn conflicts_and_missing_permissions_are_recorded() {
    let scene = with_conflicts().await;
    token_row(&scene.pool, "v", "judge", "viewer").await.expect("a token");
    let unscheduled = r#"{"percent": 0, "live_from": "2099-01-01T00:00:00Z"}"#;
    scene.send("PATCH", "/v1/admin/cutover", OPERATOR, &[], unscheduled).await.problem(422);
    scene.send("PATCH", "/v1/admin/cutover?tenant=other", "v", &[], "").await.problem(403);
    for (token, name) in [(OPERATOR, "site"), (OPERATOR, "jr_pasted-by-mistake"), (CLIENT, "site")] {
        scene.send("DELETE", &format!("/v1/admin/tokens/{name}"), token, &[], "").await.problem(403);
    }
    scene.get("/v1/admin/tokens", OPERATOR).await.problem(403);
    let rejected = "select format('%s|%s|%s|%s', tenant, actor, action, target) from operator_actions
                    where outcome <> 'done' order by at";
    assert_eq!(
        scene.database.rows(rejected).await,
        [
            "judge|environment-admin|token.create|site",
            "judge|environment-admin|webhook.create|backend",
            "judge|environment-admin|token.rotate|site",
            "judge|operator of judge|cutover.change|judge",
            "judge|viewer of judge|cutover.change|",
            "judge|operator of judge|token.revoke|site",
            "judge|operator of judge|token.revoke|",
        ]
    );
}

#[actix::test]
async fn a_viewer_cannot_flood_the_log() {
    let scene = scene().await;
    token_row(&scene.pool, "v", "judge", "viewer").await.expect("a token");
    let revoke = async |token: &str| {
        scene.send("DELETE", "/v1/admin/tokens/site", token, &[], "").await.problem(403);
    };
    let entries = async || {
        let count = "select count(*)::text from operator_actions where action = 'token.revoke'";
        scene.database.rows(count).await[0].parse::<i64>().unwrap()
    };
    for _ in 0..=REJECTIONS_MAX {
        revoke("v").await;
    }
    assert_eq!(entries().await, REJECTIONS_MAX);
    revoke(OPERATOR).await;
    assert_eq!(entries().await, REJECTIONS_MAX + 1, "another token has its own limit");
    scene.database.execute("update operator_actions set at = at - interval '1 hour'").await;
    revoke("v").await;
    assert_eq!(entries().await, REJECTIONS_MAX + 2, "an hour later");
}

#[actix::test]
async fn the_search_finds_the_words_that_the_page_shows() {
    let scene = with_conflicts().await;
    let session = scene.session(OPERATOR).await;
    for (language, text, count) in [
        ("en", "replace site", 2),
        ("en", "Replace backend", 0),
        ("en", "create endpoint", 2),
        ("en", "endpoint backend finished", 1),
        ("en", "refused", 3),
        ("en", "token.rotate", 2),
        ("zh", "替换 site", 2),
        ("zh", "替换 site 已拒绝", 1),
        ("zh", "已存在", 1),
    ] {
        let query: String = url::form_urlencoded::byte_serialize(text.as_bytes()).collect();
        let page =
            scene.page(&format!("{session}; judge-relay-language={language}"), &format!("audit?q={query}")).await;
        assert_eq!((page.status, page.text.matches("<tr data-key").count()), (200, count), "{text}");
    }
}
