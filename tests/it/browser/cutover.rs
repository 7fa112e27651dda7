//! The cutover page: the rule, its warning, and a difference.

use super::{ACCEPTED, json, on_dashboard};
use crate::harness::database::{connect, rows, until};

#[test]
#[ignore = "slow"]
fn an_operator_sets_a_watermark_and_sees_where_a_shadow_differs() {
    on_dashboard(async |dashboard| {
        let browser = &dashboard.browser;
        dashboard.go("cutover").await;
        browser.press("main summary").await;
        browser.write("[name=contests]", "spring, final").await;
        browser.run("document.querySelector('[name=live_from]').value = '2099-01-31T12:00:30'").await;
        browser.press("form[data-method=PATCH] button").await;
        browser.press("dialog button[value=yes]").await;
        let warning = "Until 2099-01-31 12:00:30 UTC, new submissions are only judged as shadows.";
        browser.until_it_says(warning).await;
        assert_eq!(dashboard.read("/v1/admin/cutover").await["contests"], json!(["spring", "final"]));
        dashboard.go("").await;
        browser.until_it_says(warning).await;

        dashboard.submit("same", ACCEPTED).await;
        dashboard.submit("different", ACCEPTED).await;
        let database = connect(dashboard.app.database_url()).await;
        until(&database, "select count(verdict) from submissions", "2").await;
        let old = "update submission_keys
                   set old_time_ms = 777, old_verdict = case idempotency_key when 'same' then 'accepted' else 'wrong_answer' end";
        rows(&database, old).await;
        dashboard.go("cutover").await;
        browser.until_it_says("50 %").await;
        browser.until_it_says("777 ms").await;
        dashboard.check_in_all_views(&[("cutover", "cutover".to_owned())]).await;
    });
}
