//! No link or advice of the dashboard is a dead end, whatever the reader's role.

use std::collections::BTreeSet;

use url::Url;

use super::dashboard::values;
use super::{ADMIN, api, rights, token_row};
use crate::harness::app::{ApiOnly, TestApp};
use crate::harness::database::{connect, rows};
use crate::harness::socket::session_of;
use crate::harness::wait::Wait;

/// Each is also a token.
const ROLES: [&str; 3] = ["viewer", "operator", "admin"];

const FAILED_REQUEST: &str = r#"
    update webhook_endpoints
    set last_attempt = '{
        "at": "2020-01-01T00:00:00Z", "duration_ms": 1, "status": 410, "error": "secret-error", "answer": "secret-body"
    }'"#;

/// It has one object of each kind, a disabled webhook, and a submission in an unknown language.
async fn scene() -> TestApp<ApiOnly> {
    let scene = api().await;
    for role in ROLES {
        token_row(&scene.pool, role, "judge", role).await.unwrap();
    }
    let database = connect(scene.database_url()).await;
    rights::objects(&database).await;
    rows(&database, FAILED_REQUEST).await;
    rows(&database, "update dead_letters set summary = 'the judger does not offer the language'").await;
    scene
}

/// The HTML of a notice. A slow panel is missing from the first pages.
async fn notice(scene: &TestApp<ApiOnly>, role: &str, code: &str) -> String {
    let wait = Wait::new();
    loop {
        let page = scene.page(&session_of(role), "").await.text;
        if let Some((_, rest)) = page.split_once(&format!("data-code=\"{code}\"")) {
            return rest.split_once("</li>").unwrap().0.to_owned();
        }
        wait.pause(page).await;
    }
}

#[actix::test]
async fn a_webhook_notice_says_whom_to_ask() {
    let scene = scene().await;
    for role in ROLES {
        let notice = notice(&scene, role, "webhook_disabled").await;
        assert!(notice.contains("HTTP status") && notice.contains(">410<"), "{notice}");
        assert!(notice.contains(">judge-relay webhooks enable private-data --tenant judge</code>"), "{notice}");
        assert!(!notice.contains("secret") && !notice.contains("judge.example"), "{notice}");
        assert_eq!(notice.contains("Ask an administrator"), role != "admin", "{notice}");
        assert_eq!(notice.contains("href="), role == "admin", "{notice}");
    }
}

#[actix::test]
async fn a_notice_leads_to_the_buttons_that_it_names() {
    let scene = scene().await;
    for (code, action) in
        [("language_unknown", ":cancel"), ("language_unknown", ":redrive"), ("webhook_disabled", ":enable")]
    {
        let notice = notice(&scene, "admin", code).await;
        let page = scene.page(&session_of("admin"), values(&notice, "href")[0].trim_start_matches("./")).await.text;
        assert!(values(&page, "data-url").iter().any(|url| url.ends_with(action)), "{code}: {action}");
    }
    for role in ROLES {
        assert_eq!(notice(&scene, role, "language_unknown").await.contains("Ask an operator"), role == "viewer");
    }
}

#[actix::test]
async fn every_role_may_follow_its_links() {
    let scene = scene().await;
    let mut dead_ends = Vec::new();
    for role in ROLES {
        notice(&scene, role, "webhook_disabled").await;
        // One address for each path, because filters combine without end.
        let mut seen = BTreeSet::new();
        let mut unread = vec![Url::parse(&scene.url("/dashboard/")).unwrap()];
        while let Some(url) = unread.pop() {
            let address = &url[url::Position::BeforePath..url::Position::AfterQuery];
            let page = scene.send("GET", address, "", &[("Cookie", &session_of(role))], "").await;
            if matches!(page.status, 401 | 403 | 404) {
                dead_ends.push(format!("{role}: {} for {address}", page.status));
            }
            let links =
                values(&page.text, "href").into_iter().map(|link| url.join(&link.replace("&amp;", "&")).unwrap());
            // The manual is the same for every role, and has its own test.
            let links = links.filter(|link| !link.path().contains("/manual/"));
            unread.extend(links.filter(|link| seen.insert(link.path().to_owned())));
        }
        assert!(seen.len() > 20, "{seen:?}");
    }
    assert!(dead_ends.is_empty(), "{dead_ends:#?}");
}

#[actix::test]
async fn only_the_environments_token_sees_other_tenants() {
    let scene = scene().await;
    let database = connect(scene.database_url()).await;
    rows(&database, "update webhook_endpoints set tenant = 'other' where name = 'private-data'").await;
    let shown = notice(&scene, ADMIN, "webhook_disabled").await;
    assert!(values(&shown, "href")[0].ends_with("webhooks/private-data?tenant=other"), "{shown}");
    notice(&scene, "admin", "language_unknown").await;
    assert!(!scene.page(&session_of("admin"), "").await.text.contains("webhook_disabled"));
    for (token, query, is_shown) in [(ADMIN, "", true), (ADMIN, "?tenant=judge", false), ("admin", "", false)] {
        let status = scene.get(&format!("/v1/status{query}"), token).await.text;
        assert_eq!(status.contains("Tenant other: Webhook endpoint"), is_shown, "{status}");
    }
}
