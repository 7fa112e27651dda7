//! A page without a place for live updates.

use serde_json::Value;

use super::{ADMIN_TOKEN, Dashboard};
use crate::harness::app::TestApp;

#[actix::test]
#[ignore = "slow"]
async fn a_page_without_a_place_for_live_updates_polls() {
    let app = TestApp::builder().variable("JUDGE_RELAY_LIVE_PAGES_PER_TOKEN", "0").in_process().await;
    let dashboard = Dashboard::open(app, ADMIN_TOKEN).await;
    dashboard.browser.run("window.isTheSamePage = true").await;
    for (verb, state) in [("pause", "Paused"), ("resume", "Open")] {
        dashboard.call(&format!("/v1/admin/lanes/default:{verb}"), &Value::Null).await;
        let row = "document.querySelector('tr[data-key=default]').innerText";
        dashboard.browser.until(&format!("{row}.includes('{state}') && window.isTheSamePage")).await;
    }
    assert_eq!(dashboard.browser.run("return document.getElementById('live').dataset.state").await, "off");
}
